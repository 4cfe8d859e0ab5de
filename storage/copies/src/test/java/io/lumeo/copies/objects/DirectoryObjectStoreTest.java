package io.lumeo.copies.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the store in a directory, its address and its rate limit.
class DirectoryObjectStoreTest {
  @TempDir Path directory;

  @Test
  void storesObjectsThatOnlyTheOwnerCanRead() throws Exception {
    var store = open(directory.resolve("repository").toString());
    assertThat(store.list("data/")).isEmpty();

    store.put("data/ab/abcd", new byte[] {1, 2, 3});

    assertThat(store.list("data/")).extracting(ObjectSummary::key).containsExactly("data/ab/abcd");
    assertThat(store.getRange("data/ab/abcd", 1, 9).orElseThrow()).containsExactly(2, 3);
    assertThat(store.getRange("data/ab/abcd", 9, 9).orElseThrow()).isEmpty();
    assertThatThrownBy(() -> store.get("data/ab/abcd", 2)).isInstanceOf(Damaged.class);
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(directory.resolve("repository"))))
        .isEqualTo("rwx------");
    store.delete("data/ab/abcd");
    assertThat(store.get("data/ab/abcd", 3)).isEmpty();
  }

  @Test
  void aMissingParentIsNotCreated() throws Exception {
    var store = open(directory.resolve("disk/repository").toString());

    assertThatThrownBy(() -> store.put("config", new byte[1]))
        .isInstanceOf(NotFound.class)
        .hasMessageContaining("mount");
  }

  @Test
  void onlyAbandonedStagingFilesAreDeleted() throws Exception {
    var store = open(directory.toString());
    var staging = Files.createDirectory(directory.resolve("tmp"));
    Files.createFile(staging.resolve("lumeo-running"));
    for (var name : List.of("lumeo-killed", "foreign")) {
      Files.setLastModifiedTime(Files.createFile(staging.resolve(name)), FileTime.fromMillis(0));
    }

    store.deleteIncompleteObjects();

    assertThat(store.list("tmp/"))
        .extracting(ObjectSummary::key)
        .containsExactlyInAnyOrder("tmp/lumeo-running", "tmp/foreign");
  }

  @Test
  void addressesOfOtherBackendsAreNotTakenForDirectories() throws Exception {
    for (var address :
        List.of(
            "rclone:host:/srv",
            "sftp://ann:secret@host/x",
            "sftp:-oProxyCommand=x:/srv",
            "rest:http://ann:secret/@host",
            "https://host/x",
            "s3:host",
            "s3://key:secret@bucket",
            "")) {
      assertThatThrownBy(() -> open(address))
          .isInstanceOf(InvalidArgument.class)
          .hasMessageNotContaining("secret");
    }
    try (var store = open("s3:http://127.0.0.1:9000/backups/host1")) {
      assertThat(store.name()).isEqualTo("s3:http://127.0.0.1:9000/backups/host1");
    }
  }

  @Test
  void writesTakeTheTimeThatTheLimitAllows() throws Exception {
    var nanos = new AtomicLong();
    var store =
        new DirectoryObjectStore(
            directory, new RateLimiter(1 << 20, nanos::get, nanos::addAndGet), CacheDirectory.NONE);

    store.put("first", new byte[2 << 20]);
    store.put("second", new byte[1 << 20]);

    assertThat(Duration.ofNanos(nanos.get())).isEqualTo(Duration.ofSeconds(3));
  }

  @Test
  void theTimeOfAReservedTransferCountsTowardsItsWait() throws Exception {
    var nanos = new AtomicLong();
    var limiter = new RateLimiter(1 << 20, nanos::get, nanos::addAndGet);

    for (int batch = 0; batch < 3; batch++) {
      long deadline = limiter.reserve(1 << 20);
      nanos.addAndGet(Duration.ofMillis(800).toNanos());
      limiter.await(deadline);
    }

    assertThat(Duration.ofNanos(nanos.get())).isEqualTo(Duration.ofSeconds(3));
  }

  @Test
  void aLowLimitIsNotSpreadOverSeveralUploads() throws InvalidArgument {
    assertThat(
            new DirectoryObjectStore(directory, RateLimiter.of(2 << 20), CacheDirectory.NONE)
                .parallelUploads())
        .isOne();
    assertThat(
            new DirectoryObjectStore(directory, RateLimiter.of(50 << 20), CacheDirectory.NONE)
                .parallelUploads())
        .isEqualTo(2);
  }

  private static ObjectStore open(String address) throws InvalidArgument {
    return ObjectStores.open(address, _ -> Optional.empty(), RateLimiter.unlimited());
  }

  @Test
  void aReserveOnlyGrowsUntilItIsReleased() throws Exception {
    var disk = new DirectoryObjectStore(directory, RateLimiter.unlimited(), CacheDirectory.NONE);

    disk.reserve(1 << 20);
    disk.reserve(1 << 19);
    assertThat(directory.resolve("reserved-space")).hasSize(1 << 20);
    disk.reserve(0);
    assertThat(directory.resolve("reserved-space")).doesNotExist();
  }
}
