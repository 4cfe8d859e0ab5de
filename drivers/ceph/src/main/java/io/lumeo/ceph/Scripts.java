package io.lumeo.ceph;

import io.lumeo.storage.content.RunDigest;
import java.util.List;

/// What no program does by itself, as the words that go before a command. The scripts are fixed:
/// what varies comes in as arguments.
final class Scripts {
  private Scripts() {}

  /// Runs a command while a file system is frozen. It thaws that however the command ends, and also
  /// if Lumeo is killed or the connection is lost; but not if somebody else froze it.
  static List<String> frozen(String mountPoint) {
    var script =
        """
        m=$1; shift; trap 'exit 1' HUP INT PIPE TERM; trap 'fsfreeze --unfreeze "$m"' EXIT; \
        if ! e=$(fsfreeze --freeze "$m" 2>&1); then trap - EXIT; \
        case $e in *busy) ;; *) echo "$e" >&2; exit 1;; esac; fi; "$@"\
        """;
    return List.of("sh", "-c", script, "frozen", mountPoint);
  }

  /// Runs a command once a device has grown: the kernel hears of a new size a moment after `rbd`
  /// has set it.
  static List<String> grown(String device, long sizeBytes) {
    var script =
        """
        d=$1; s=$2; shift 2; n=0; until [ "$(blockdev --getsize64 "$d")" -ge "$s" ]; do \
        [ $((n += 1)) -le 150 ] || { echo "$d has not grown" >&2; exit 1; }; sleep 0.2; done; exec "$@"\
        """;
    return List.of("sh", "-c", script, "grown", device, Long.toString(sizeBytes));
  }

  /// Prints the [RunDigest] of the pieces of objects that its input names, fetched by the `rados`
  /// that follows. An object that cannot be fetched spoils the sum.
  static List<String> sum() {
    var script =
        """
        before=$1; behind=$2; shift 2; t=$(mktemp) || exit; trap 'rm -f "$t"' EXIT; \
        { head -c "$before" /dev/zero; while read -r object at length; do \
        [ "$object" = "${last-}" ] || { : >"$t"; "$@" get "$object" "$t" </dev/null || echo; last=$object; }; \
        truncate --size=">$((at + length))" "$t"; \
        dd if="$t" bs=1M iflag=skip_bytes,count_bytes skip="$at" count="$length" status=none; \
        done; head -c "$behind" /dev/zero; } | sha256sum\
        """;
    return List.of(
        "sh", "-c", script, "sum", "" + RunDigest.BEFORE_BYTES, "" + RunDigest.BEHIND_BYTES);
  }
}
