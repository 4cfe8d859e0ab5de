package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.store.JournaledExtentStore;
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
class DiskRollbackCounterTest {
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
  void rolledBackDiskIsRejectedAndLeftUnchanged() throws IOException {
    var running = open();
    transfer(disk, copy, "store.counter");
    running.close();

    for (int times = 0; times < 2; times++) {
      transfer(copy, disk, "store.counter");
      assertRefused();
      assertRefused();
      DiskRollbackCounter.catchUp(data, disk);
      assertThat(replicas()).containsExactly(1L);
    }
  }

  @Test
  void flushesIncrementTheCounter() throws IOException {
    try (var store = open()) {
      transfer(disk, copy, "store.counter");
      nanos += RollbackDetectingStore.INTERVAL.toNanos();
      store.flush();
      transfer(data, copy, "disk-counter.");
    }
    transfer(copy, disk, "store.counter");
    transfer(copy, data, "disk-counter.");
    assertRefused();
  }

  @Test
  void mastersDetectARolledBackMachine() throws IOException {
    var masters = new HashMap<Long, Long>();
    try (var store = open()) {
      assertThat(store.compare(masters)).isTrue();
      var idle = Map.copyOf(masters);
      assertThat(store.compare(masters)).isTrue();
      assertThat(masters).isEqualTo(idle);

      transfer(disk, copy, "store.counter");
      transfer(data, copy, "disk-counter.");
      store.flush();
      assertThat(store.compare(masters)).isTrue();
    }
    transfer(copy, disk, "store.counter");
    transfer(copy, data, "disk-counter.");
    for (int starts = 0; starts < 2; starts++) {
      assertThat(replicas()).containsExactly(1L);
    }

    try (var store = open()) {
      assertThat(store.compare(new HashMap<>(masters))).isFalse();
    }
    assertRefused();
    DiskRollbackCounter.catchUp(data, disk);
    try (var store = open()) {
      assertThat(store.headers()).containsOnlyKeys(1L);
      assertThat(store.compare(masters)).isTrue();
    }
  }

  @Test
  void outdatedMastersRejectNoDisk() throws IOException {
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
  void crashBetweenWritesIsNotARollback() throws IOException {
    transfer(data, copy, "disk-counter.");
    open().close();
    transfer(copy, data, "disk-counter.");
    assertThat(replicas()).containsExactly(1L);
  }

  @Test
  void aDiskThatTakesNoCounterIsNotLeftBehind() throws IOException {
    var file = disk.resolve("store.counter");
    var counter = DiskRollbackCounter.check(data, disk);
    transfer(disk, copy, "store.counter");
    Files.delete(file);
    Files.createDirectory(file);
    counter.increment();
    counter.close();
    Files.delete(file);
    transfer(copy, disk, "store.counter");
    assertThat(replicas()).containsExactly(1L);
  }

  @Test
  void damagedOrMissingCounterIsIgnored() throws IOException {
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

  private RollbackDetectingStore open() throws IOException {
    var counter = DiskRollbackCounter.check(data, disk);
    var store = JournaledExtentStore.openOrQuarantine(disk, 64 << 20, ExtentGeometry.STANDARD);
    return new RollbackDetectingStore(store, counter, () -> nanos);
  }

  private Set<Long> replicas() throws IOException {
    try (var store = open()) {
      return store.headers().keySet();
    }
  }

  private static void transfer(Path from, Path to, String prefix) throws IOException {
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
