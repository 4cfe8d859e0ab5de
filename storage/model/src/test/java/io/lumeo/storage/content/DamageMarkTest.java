package io.lumeo.storage.content;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.FileDevice;
import io.lumeo.problem.Message;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DamageMarkTest {
  private static final DamageMark SECTOR = new DamageMark(new VolumeRange(512, 512), "bad", "good");
  private static final DamageMark BLOCK =
      new DamageMark(new VolumeRange(65536, 65536), "bad", "good");

  @Test
  void onlyWellFormedDamageTagsCount() {
    var tags = List.of(BLOCK.tag(), SECTOR.tag(), SECTOR.healedTag(), "lumeo.damaged=0+0:a:b");

    assertThat(DamageMark.healedIn(tags)).containsExactly(SECTOR);
    assertThatThrownBy(() -> DamageMark.checkIntact(Message.of("clone"), "v", tags))
        .hasMessageStartingWith(
            "cannot clone v: its data is damaged at bytes 512-1023, 65536-131071");
  }

  @Test
  void partialOverwriteDoesNotResolveALongRange() {
    assertThat(SECTOR.isResolvedBy("other")).isTrue();
    assertThat(SECTOR.isResolvedBy(DataChecksums.UNREADABLE)).isFalse();
    assertThat(BLOCK.isResolvedBy("other")).isFalse();
    assertThat(BLOCK.isResolvedBy("good")).isTrue();
  }

  @Test
  void fingerprintOfADeviceEqualsThatOfItsBytes(@TempDir Path directory) throws IOException {
    var bytes = new byte[4096];
    new Random(1).nextBytes(bytes);
    try (var device = FileDevice.create(directory.resolve("data"), 4608)) {
      device.write(512, MemorySegment.ofArray(bytes));

      assertThat(
              DataChecksums.fingerprint(
                  DataChecksums.read(device, List.of(new VolumeRange(512, 4096)), 512)))
          .isEqualTo(DataChecksums.fingerprint(DataChecksums.ofSectors(bytes)));
    }
  }
}
