package io.lumeo.compatibility.vm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests the rig itself, on a plain image file.
@Nightly
@Tag("service")
class VirtualMachineRigIT {
  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource
  void workloadDetectsLostWrites(LibvirtDaemon.Release release) throws IOException {
    LibvirtDaemon.allowTraversal(directory);
    var image = directory.resolve("disk.raw");
    ExternalTool.named("truncate").run("--size=1G", image).expectSuccess();
    var disk = "<disk type='file'><source file='%s'/><target dev='vda'/></disk>".formatted(image);
    try (var libvirt = LibvirtDaemon.start(directory.resolve("libvirt"), release);
        var guest = libvirt.boot("guest", disk)) {
      var owner = ExternalTool.named("stat").run("--format=%U", image).stdout().strip();
      assertThat(owner).isEqualTo(LibvirtDaemon.QEMU_USER);
      guest.startWorkload("vda");
      guest.awaitWrites("vda", 100);
      guest.verifyWorkload("vda");

      guest.startWorkload("vda");
      ExternalTool.named("fallocate").run("--punch-hole", "--length=4096", image).expectSuccess();
      assertThatThrownBy(() -> guest.verifyWorkload("vda"))
          .hasMessageContaining("FAILED to verify, at write 0");
    }
  }
}
