package io.lumeo.compatibility.containers;

import java.nio.file.Path;
import java.util.List;

/// Isolates a container engine from the machine.
final class ContainerEngines {
  private static final String SCRIPT =
      """
      own=$1 && shift
      findmnt --raw --noheadings --output TARGET | grep -E '/(junit|lumeo)-' | grep -vF "$own" | sort -r |
        xargs --no-run-if-empty --delimiter='\\n' umount --lazy || true
      mkdir -p /run/containerd && mount -t tmpfs tmpfs /run/containerd
      ip link set lo up
      "$@" & wait
      """;

  private ContainerEngines() {}

  /// Returns the prefix of a command that runs in its own namespaces, so that killing it ends all
  /// of its containers and mounts. It drops other tests' mounts, which it would keep busy.
  static List<String> isolated(Path scratch) {
    return List.of(
        "unshare",
        "--net",
        "--pid",
        "--mount-proc",
        "--propagation=slave",
        "--kill-child",
        "sh",
        "-ec",
        SCRIPT,
        "sh",
        scratch.toString());
  }
}
