package io.lumeo.copies.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupCatalogTest {
  private static final String FILE = "backup-catalog.json";

  @TempDir Path directory;
  private final List<String> warnings = new ArrayList<>();
  private final List<BackupVersion> written = new ArrayList<>();

  @Test
  void aCopyInheritsBackupsAndAMovedDirectoryOwnsThem() throws Exception {
    var first = backUp("original");
    Files.copy(
        directory.resolve("original/" + FILE),
        Files.createDirectory(directory.resolve("copy")).resolve(FILE));
    Files.move(directory.resolve("original"), directory.resolve("moved"));

    assertThat(catalog("moved").read().owns(first)).isTrue();
    assertThat(catalog("copy").read().owns(first)).isFalse();
    assertThat(catalog("copy").read().knows(first)).isTrue();
    var ofCopy = backUp("copy");
    assertThat(heads()).containsExactly(ofCopy);
    var ofOriginal = backUp("moved");
    assertThat(heads()).containsExactlyInAnyOrder(ofCopy, ofOriginal);

    catalog("copy").adopt(written);
    var merged = backUp("copy");
    assertThat(heads()).containsExactly(merged);
    assertThat(written).allMatch(catalog("copy").read()::owns);
  }

  @Test
  void refusalSaysWhatTheOriginalSendsToTheDestination() throws Exception {
    var contents =
        catalog("copy")
            .read()
            .withOriginalsDestinations(
                List.of(
                    "/usb",
                    BackupCatalog.poolAddress(Path.of("/spare")),
                    BackupCatalog.systemAddress("ceph", "rbd")));

    assertThatThrownBy(() -> contents.checkWritable("/usb"))
        .hasMessageContaining("backs up to /usb");
    assertThatThrownBy(() -> contents.checkWritable(BackupCatalog.poolAddress(Path.of("/spare"))))
        .hasMessageContaining("copies snapshots to /spare");
    assertThatThrownBy(() -> contents.checkWritable(BackupCatalog.systemAddress("ceph", "rbd")))
        .hasMessageContaining("copies snapshots to ceph:rbd");
  }

  @Test
  void aCopyWritesToItsOriginalsRepositoryOnlyAfterTakingItOver() throws Exception {
    catalog("original").remember("s3://shared", "id");
    for (var name : List.of("copy", "successor")) {
      Files.copy(
          directory.resolve("original/" + FILE),
          Files.createDirectory(directory.resolve(name)).resolve(FILE));
    }
    catalog("copy").remember("s3://own", "other id");

    catalog("original").read().checkWritable("s3://shared");
    catalog("copy").read().checkWritable("s3://own");
    assertThatThrownBy(() -> catalog("copy").read().checkWritable("s3://shared"))
        .isInstanceOf(StorageException.Refused.class);
    catalog("copy").takeOver("s3://shared");
    catalog("copy").read().checkWritable("s3://shared");

    Files.move(directory.resolve("original"), directory.resolve("retired"));
    catalog("retired").read().checkWritable("s3://shared");
    assertThatThrownBy(() -> catalog("successor").read().checkWritable("s3://shared"))
        .isInstanceOf(StorageException.Refused.class);
  }

  @Test
  void anExactCloneIsRecognizedByItsBackups() throws Exception {
    backUp("state");
    var image = Files.readAllBytes(directory.resolve("state/" + FILE));
    var ofClone = backUp("state");
    Files.write(directory.resolve("state/" + FILE), image);

    var own = backUp("state");

    assertThat(catalog("state").read().knows(ofClone)).isFalse();
    assertThat(heads()).containsExactlyInAnyOrder(ofClone, own);
  }

  @Test
  void aDamagedOrUnwritableCatalogOwnsNothingAndStopsNoBackup() throws Exception {
    var first = backUp("state");
    Files.writeString(directory.resolve("state/" + FILE), "{");

    assertThat(catalog("state").read().owns(first)).isFalse();
    assertThat(backUp("state/" + FILE).counters()).hasSize(1);
    assertThat(warnings).hasSize(2);
    assertThatThrownBy(() -> catalog("state/" + FILE).inherit(written))
        .isInstanceOf(StorageException.class);
  }

  @Test
  void aRepositoryMustBeOneOfThoseSeenAtItsAddress() throws Exception {
    var catalog = catalog("state");
    var first = new BackupFixture(BackupFixture.MIB).store;
    var second = new BackupFixture(BackupFixture.MIB).store;
    catalog.remember(first.name(), catalog.requireExpected(first).orElseThrow());

    assertThatThrownBy(() -> catalog.requireExpected(second))
        .isInstanceOf(StorageException.Refused.class);
    catalog.remember(second.name(), BackupCatalog.idOf(second).orElseThrow());
    assertThat(catalog.requireExpected(first)).isNotEqualTo(catalog.requireExpected(second));
    first.delete("config");
    assertThatThrownBy(() -> catalog.requireExpected(first))
        .isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void aBackupKeepsItsVersionAndManifest() throws Exception {
    var it = new BackupFixture(BackupFixture.MIB);
    var snapshot = it.snapshot("monday");
    var version = backUp("state");
    var properties =
        new RecoveryManifest.VolumeProperties(
            it.home,
            "home",
            new TreeSet<>(List.of("web")),
            PropertyValues.of(PropertyTable.QUOTA, 1L),
            List.of(new RecoveryManifest.PersistentMount("/home", List.of("ro"))),
            null);
    var manifest =
        new RecoveryManifest(
            "here", "/backup", List.of(properties), null, List.of("hosts: []"), null);

    var backup =
        new SnapshotUploader(it.host, it.host.contents(), snapshot, it.repository)
            .upload(
                new SnapshotUploader.UploadOptions(
                    "monday",
                    null,
                    null,
                    new SnapshotUploader.Provenance(version, manifest, _ -> true),
                    null,
                    List::of),
                BackupFixture.APPLIER,
                BackupFixture.QUIET)
            .backup();

    assertThat(backup.version()).isEqualTo(version);
    assertThat(RecoveryManifest.read(BlobReader.open(it.repository, BackupFixture.QUIET), backup))
        .contains(manifest);
    assertThat(manifest.propertiesOf(backup)).contains(properties);
  }

  private BackupVersion backUp(String state) throws StorageException {
    written.add(catalog(state).begin("backup " + written.size(), written, List.of()));
    return written.getLast();
  }

  private List<BackupVersion> heads() {
    return BackupVersion.heads(written, version -> version);
  }

  private BackupCatalog catalog(String state) {
    return new BackupCatalog(directory.resolve(state), warnings::add);
  }
}
