package io.lumeo.ceph;

import io.lumeo.storage.content.PaddedDigest;
import java.util.List;

/// Shell scripts that wrap a command, as argument prefixes. The scripts are constant; all variable
/// input is passed as arguments.
final class ShellWrapperScripts {
  private ShellWrapperScripts() {}

  /// Runs a command while a file system is frozen. Always thaws it, even if Lumeo is killed or
  /// disconnected, unless another process froze it.
  static List<String> whileFrozen(String mountPoint) {
    var script =
        """
        m=$1; shift; trap 'exit 1' HUP INT PIPE TERM; trap 'fsfreeze --unfreeze "$m"' EXIT; \
        if ! e=$(fsfreeze --freeze "$m" 2>&1); then trap - EXIT; \
        case $e in *busy) ;; *) echo "$e" >&2; exit 1;; esac; fi; "$@"\
        """;
    return List.of("sh", "-c", script, "frozen", mountPoint);
  }

  /// Runs a command once a device has grown. The kernel sees a new size shortly after `rbd` sets
  /// it.
  static List<String> afterResize(String device, long sizeBytes) {
    var script =
        """
        d=$1; s=$2; shift 2; n=0; until [ "$(blockdev --getsize64 "$d")" -ge "$s" ]; do \
        [ $((n += 1)) -le 150 ] || { echo "$d has not grown" >&2; exit 1; }; sleep 0.2; done; exec "$@"\
        """;
    return List.of("sh", "-c", script, "grown", device, Long.toString(sizeBytes));
  }

  /// Prints the [PaddedDigest] of the object ranges on standard input, fetched with the wrapped
  /// `rados` command. A failed fetch causes a checksum mismatch.
  static List<String> checksum() {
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
        "sh",
        "-c",
        script,
        "checksum",
        "" + PaddedDigest.LEADING_PAD_BYTES,
        "" + PaddedDigest.TRAILING_PAD_BYTES);
  }
}
