package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.store.LoggedStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that rolled-back disks, and only those, are rejected.
class DiskCounterTest {
  @TempDir Path data;
  @TempDir Path disk;
  @TempDir Path copy;
  private long nanos;

  @BeforeEach
  void fill() throws IOException {
    try (var store = open()) {
      store.create(1, 0, new byte[1]);
      store.flush();
    }
  }

  @Test
  void aCopyIsRefusedAndLeftAsItIsEachTimeItIsPutBack() throws IOException {
    var running = open();
    carry(disk, copy, "store.counter");
    running.close();

    for (int times = 0; times < 2; times++) {
      carry(copy, disk, "store.counter");
      assertRefused();
      assertRefused();
      DiskCounter.catchUp(data, disk);
      assertThat(replicas()).containsExactly(1L);
    }
  }

  @Test
  void flushesRaiseItSoThatNoStopIsNeeded() throws IOException {
    try (var store = open()) {
      carry(disk, copy, "store.counter");
      nanos += CountedStore.INTERVAL.toNanos();
      store.flush();
      carry(data, copy, "disk-counter.");
    }
    carry(copy, disk, "store.counter");
    carry(copy, data, "disk-counter.");
    assertRefused();
  }

  @Test
  void theMastersKnowAWholeMachineThatIsPutBackHoweverOftenItStartsWithoutThem()
      throws IOException {
    var masters = new HashMap<Long, Long>();
    try (var store = open()) {
      assertThat(store.compare(masters)).isTrue();
      var idle = Map.copyOf(masters);
      assertThat(store.compare(masters)).isTrue();
      assertThat(masters).isEqualTo(idle);

      carry(disk, copy, "store.counter");
      carry(data, copy, "disk-counter.");
      store.flush();
      assertThat(store.compare(masters)).isTrue();
    }
    carry(copy, disk, "store.counter");
    carry(copy, data, "disk-counter.");
    for (int starts = 0; starts < 2; starts++) {
      assertThat(replicas()).containsExactly(1L);
    }

    try (var store = open()) {
      assertThat(store.compare(new HashMap<>(masters))).isFalse();
    }
    assertRefused();
    DiskCounter.catchUp(data, disk);
    try (var store = open()) {
      assertThat(store.headers()).containsOnlyKeys(1L);
      assertThat(store.compare(masters)).isTrue();
    }
  }

  @Test
  void mastersThatHaveMissedCountsOrAreFromABackupBlameNoDisk() throws IOException {
    var backup = new HashMap<Long, Long>();
    try (var store = open()) {
      assertThat(store.compare(backup)).isTrue();
      store.flush();
      assertThat(store.compare(new HashMap<>(backup))).isTrue();
    }
    try (var store = open()) {
      assertThat(store.compare(backup)).isTrue();
    }
  }

  @Test
  void aCrashBetweenTheTwoWritesIsNoCopy() throws IOException {
    carry(data, copy, "disk-counter.");
    open().close();
    carry(copy, data, "disk-counter.");
    assertThat(replicas()).containsExactly(1L);
  }

  @Test
  void aDiskThatTakesNoCounterIsNotLeftBehind() throws IOException {
    var file = disk.resolve("store.counter");
    var counter = DiskCounter.check(data, disk);
    carry(disk, copy, "store.counter");
    Files.delete(file);
    Files.createDirectory(file);
    counter.raise();
    counter.close();
    Files.delete(file);
    carry(copy, disk, "store.counter");
    assertThat(replicas()).containsExactly(1L);
  }

  @Test
  void aDamagedOrMissingCounterProvesNothing() throws IOException {
    for (var file : List.of(files(data, "disk-").getFirst(), disk.resolve("store.counter"))) {
      var bytes = Files.readAllBytes(file);
      bytes[Long.BYTES] ^= (byte) (file.startsWith(data) ? 0x40 : 0x80); // ahead, and behind
      Files.write(file, bytes);
      assertThat(replicas()).containsExactly(1L);
      Files.delete(file);
      assertThat(replicas()).containsExactly(1L);
    }
  }

  private void assertRefused() {
    assertThatThrownBy(this::replicas).hasMessageContaining("was rolled back");
  }

  private CountedStore open() throws IOException {
    var counter = DiskCounter.check(data, disk);
    var store = LoggedStore.openOrSetAside(disk, 64 << 20, Geometry.STANDARD);
    return new CountedStore(store, counter, () -> nanos);
  }

  private Set<Long> replicas() throws IOException {
    try (var store = open()) {
      return store.headers().keySet();
    }
  }

  private static void carry(Path from, Path to, String prefix) throws IOException {
    for (var file : files(from, prefix)) {
      Files.copy(file, to.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
    }
  }

  private static List<Path> files(Path directory, String prefix) throws IOException {
    try (var all = Files.list(directory)) {
      return all.filter(file -> String.valueOf(file.getFileName()).startsWith(prefix)).toList();
    }
  }
}
