package io.lumeo.copies.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.copies.objects.InMemoryObjectStore;
import io.lumeo.copies.restic.RepositoryChecker.DataSample;
import io.lumeo.copies.restic.RepositoryPruner;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ScryptCost;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.InMemoryStorageSystem;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;

/// An in-memory host with one volume, and a repository in memory.
final class BackupFixture {
  static final long KIB = 1 << 10;
  static final long MIB = 1 << 20;
  static final long GIB = 1 << 30;
  static final String PASSWORD = "correct horse";
  static final ScryptCost CHEAP = new ScryptCost(2, 2, 1);
  static final ProgressMonitor QUIET = ProgressMonitor.none();
  static final SnapshotCopier.ChangeApplier APPLIER =
      (system, change) -> system.apply(system.plan(change), QUIET);

  InMemoryObjectStore store = new InMemoryObjectStore();
  ResticRepository repository = ResticRepository.create(store, PASSWORD, store, CHEAP);
  final InMemoryStorageSystem host = newHost("here");
  final String home;

  BackupFixture(long sizeBytes) throws StorageException {
    home = host.thinVolume("thin", "home", sizeBytes);
  }

  InMemoryStorageSystem newHost(String name) {
    return new InMemoryStorageSystem(name, () -> store.instant())
        .group("vg", 100 * GIB)
        .thinPool("vg", "thin", 50 * GIB, GIB);
  }

  /// Continues with a copy of a store.
  void use(InMemoryObjectStore original) throws StorageException {
    store = original.copy();
    repository = ResticRepository.open(store, PASSWORD, store);
  }

  void write(long offset, long lengthBytes) {
    host.overwrite(home, new VolumeRange(offset, lengthBytes));
  }

  Volume snapshot(String name) throws StorageException {
    store.advance(Duration.ofMinutes(1));
    APPLIER.apply(host, new Change.CreateSnapshot(home, name, null, false, true, new TreeSet<>()));
    return host.contents().volume("vg/" + name).orElseThrow();
  }

  SnapshotUploader.UploadResult backUp(Volume snapshot) throws StorageException {
    return new SnapshotUploader(host, host.contents(), snapshot, repository)
        .upload(new SnapshotUploader.UploadOptions(snapshot.name(), null, null), APPLIER, QUIET);
  }

  BackupImage image(String name) throws StorageException {
    return BackupImage.open(repository, BackupListing.read(repository).find(name), QUIET);
  }

  SnapshotDownloader downloader(String name, InMemoryStorageSystem target) throws StorageException {
    return new SnapshotDownloader(
        image(name),
        target,
        target.contents(),
        target.contents().pool("thin").orElseThrow(),
        QUIET);
  }

  SnapshotCopyResult restore(String name, InMemoryStorageSystem target) throws StorageException {
    return downloader(name, target).download("restored-" + name.replace('@', '-'), APPLIER);
  }

  /// Restores a snapshot's backup on a new host, and compares it.
  void assertRestores(Volume snapshot) throws StorageException {
    var target = newHost("there");
    assertThat(
            host.hasSameContent(
                snapshot.uuid(), target, restore("home@" + snapshot.name(), target).volume()))
        .isTrue();
  }

  void forget(String name) throws StorageException {
    repository.forget(List.of(BackupListing.read(repository).find(name).resticId()));
  }

  RepositoryPruner.PruneResult prune() throws StorageException {
    return RepositoryPruner.prune(repository, QUIET);
  }

  VerificationReport verify() throws StorageException {
    return VerificationReport.run(repository, _ -> true, DataSample.ALL, QUIET);
  }

  /// All bytes of a small snapshot.
  byte[] content(Volume snapshot) throws StorageException {
    return content(host, snapshot);
  }

  static byte[] content(InMemoryStorageSystem host, Volume snapshot) throws StorageException {
    var content = new byte[(int) snapshot.sizeBytes()];
    var all = List.of(new VolumeRange(0, content.length));
    SlotReader.read(
        ranges -> host.data().open(snapshot.uuid(), ranges, false),
        all,
        new ImageLayout(content.length, (int) MIB),
        _ -> {},
        (slot, bytes) -> System.arraycopy(bytes, 0, content, slot * (int) MIB, bytes.length));
    return content;
  }

  byte[] read(String name) throws IOException {
    try (var cache = new MemoryDevice(2 * MIB);
        var device = new BackupDevice(image(name), cache)) {
      var content = new byte[(int) device.sizeBytes()];
      device.read(0, MemorySegment.ofArray(content));
      return content;
    }
  }
}
