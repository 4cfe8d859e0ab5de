package io.lumeo.compatibility.containers;

import io.lumeo.testing.ExternalTool;
import java.nio.file.Path;

/// Builds a container image of three layers without a registry, in the format of `docker save`. The
/// second layer adds `/greeting` and `/doomed`, and the third deletes `/doomed`.
final class BusyboxImage {
  static final String NAME = "localhost/busybox:test";

  private static final String SCRIPT =
      """
      mkdir -p "$1" && cd "$1" && mkdir -p 1/bin 2 3
      cp "$(command -v busybox)" 1/bin
      for name in sh cat dd ls nsenter sleep sync test; do ln -s busybox 1/bin/$name; done
      echo hello >2/greeting
      touch 2/doomed 3/.wh.doomed
      ids=
      for layer in 1 2 3; do
        tar -C $layer -cf $layer.tar .
        ids="$ids${ids:+,}\\"sha256:$(sha256sum $layer.tar | cut -d' ' -f1)\\""
      done
      echo '{"architecture":"'"$(dpkg --print-architecture)"'","os":"linux",
        "config":{"Env":["PATH=/bin"],"Cmd":["sleep","86400"]},
        "rootfs":{"type":"layers","diff_ids":['"$ids"']}}' >config.json
      echo '[{"Config":"config.json","RepoTags":["'"$2"'"],"Layers":["1.tar","2.tar","3.tar"]}]' >manifest.json
      tar -cf image.tar manifest.json config.json 1.tar 2.tar 3.tar
      """;

  private BusyboxImage() {}

  /// Returns the image's archive.
  static Path build(Path directory) {
    ExternalTool.named("sh").run("-ec", SCRIPT, "sh", directory, NAME).expectSuccess();
    return directory.resolve("image.tar");
  }
}
