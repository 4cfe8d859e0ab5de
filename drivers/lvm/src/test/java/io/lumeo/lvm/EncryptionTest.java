package io.lumeo.lvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.SimulatedHost.LogicalVolume;
import io.lumeo.lvm.inventory.CryptMapping;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.storage.property.VolumeSettings;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests creating, unlocking, growing, inspecting and locking encrypted volumes. Lumeo sees only
/// the path of a key.
class EncryptionTest {
  private static final long MIB = 1 << 20;
  private static final String KEY = "/etc/cryptsetup-keys.d/secret.key";
  private static final String NEW_KEY = "/etc/cryptsetup-keys.d/new.key";

  @TempDir Path directory;
  private final SimulatedHost host = new SimulatedHost();
  private LvmStorageSystem system;

  @BeforeEach
  void open() {
    system =
        new LvmStorageSystem(
            "host",
            host,
            directory,
            LvmDriverConfig.defaults(),
            InstantSource.fixed(Instant.parse("2026-03-01T12:00:00Z")),
            new Random(42));
  }

  private Result apply(Change change) throws StorageException {
    return system.apply(system.plan(change), ProgressMonitor.none()).result();
  }

  /// Returns the non-LVM commands that ran on the host.
  private List<String> ran() {
    return host.changes.stream()
        .map(arguments -> String.join(" ", arguments))
        .filter(line -> line.matches("(cryptsetup|resize2fs|xfs_growfs) .*"))
        .toList();
  }

  @Test
  void encryptsAndUnlocksANewVolume() throws StorageException {
    var pool = host.pool("pool", 200);
    assertThat(
            apply(
                new Change.CreateVolume(
                    pool.uuid, "my-own", 100 * MIB, none(), KEY, null, VolumeSettings.NONE)))
        .isEqualTo(Result.DONE);
    assertThat(ran())
        .containsExactly(
            "cryptsetup luksFormat --type luks2 --batch-mode --key-file %s /dev/vg/my-own"
                .formatted(KEY),
            "cryptsetup open --type luks --allow-discards --key-file %s /dev/vg/my-own vg-my--own-crypt"
                .formatted(KEY));
    var made = system.inventory().volume("vg/my-own").orElseThrow();
    assertThat(VolumeTags.keyFileIn(made.tags())).contains(KEY);
    assertThat(made.fileSystem().unlockedDevice()).isEqualTo("/dev/mapper/vg-my--own-crypt");
    assertThat(made.fileSystem().isLocked()).isFalse();
  }

  @Test
  void aThickVolumeIsUnlockedWithoutDiscards() throws StorageException {
    apply(
        new Change.CreateVolume(
            SimulatedHost.GROUP_UUID, "a", 100 * MIB, none(), KEY, null, VolumeSettings.NONE));
    assertThat(ran().getLast()).startsWith("cryptsetup open --type luks --key-file");
  }

  /// LVM did not wipe the old content, or another process wrote first.
  @Test
  void neverEncryptsOverExistingData() {
    var change =
        new Change.CreateVolume(
            SimulatedHost.GROUP_UUID, "a", 100 * MIB, none(), KEY, null, VolumeSettings.NONE);
    host.newVolumesHold = "ext4";
    assertThatThrownBy(() -> apply(change))
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContaining("precondition no longer holds: a is blank");
    assertThat(ran()).isEmpty();
    assertThat(host.volumes).isEmpty();
  }

  private LogicalVolume secret(String type) {
    return host.thick("secret", 50).encrypted(type, "/secret").tagged(VolumeTags.keyFile(KEY));
  }

  @Test
  void resizesTheMappingBeforeTheFileSystem() throws StorageException {
    var ext = secret("ext4");
    assertThat(apply(extend(ext, 400))).isEqualTo(Result.DONE);
    assertThat(ran())
        .containsExactly(
            "cryptsetup resize --key-file %s vg-secret-crypt".formatted(KEY),
            "resize2fs /dev/mapper/vg-secret-crypt");
    assertThat(ext.contentBytes).isEqualTo(384 * MIB);
    assertThat(apply(extend(ext, 400))).isEqualTo(Result.UNCHANGED);
  }

  private static Change extend(LogicalVolume lv, long mib) {
    return new Change.ExtendVolume(lv.uuid, mib * MIB, FileSystemResize.GROW);
  }

  @Test
  void finishesEachPartialGrowth() throws StorageException {
    var xfs = secret("xfs");
    xfs.extents = 60;
    assertThat(apply(new Change.GrowFileSystem(xfs.uuid))).isEqualTo(Result.DONE);
    assertThat(ran()).hasSize(2);
    host.changes.clear();
    xfs.extents = 70;
    xfs.shownBytes = xfs.capacity();
    assertThat(apply(new Change.GrowFileSystem(xfs.uuid))).isEqualTo(Result.DONE);
    assertThat(ran()).containsExactly("xfs_growfs /secret");
  }

  @Test
  void reportsUsageAndLockState() throws StorageException {
    var secret = secret("ext4");
    host.thick("other", 50).with("crypto_LUKS", "");
    var volume = system.inventory().volume("vg/secret").orElseThrow();
    assertThat(volume.fileSystem().type()).isEqualTo("ext4");
    assertThat(volume.fileSystem().mountPoint()).isEqualTo("/secret");
    assertThat(volume.fileSystem().usage()).isNotNull();
    assertThat(system.inventory().volume("vg/other").orElseThrow().fileSystem().isLocked())
        .isTrue();
    assertThat(
            ((LvmMonitoring) system.monitoring())
                .readHealthCheck()
                .state()
                .contents()
                .get(secret.uuid)
                .sizeBytes())
        .as("with the header, as no growth was cut")
        .isEqualTo(200 * MIB);
    assertThat(volume.supports(StorageCapability.TRIM)).isFalse();
  }

  @Test
  void remembersTheKeyFile() throws StorageException {
    var lv = host.thick("secret", 50).with("crypto_LUKS", "");
    lv.inside = "ext4";
    assertThat(apply(new Change.Unlock(lv.uuid, KEY))).isEqualTo(Result.DONE);
    assertThat(apply(new Change.Unlock(lv.uuid, null))).isEqualTo(Result.UNCHANGED);
    assertThat(apply(new Change.Lock(lv.uuid))).isEqualTo(Result.DONE);
    assertThat(apply(new Change.Lock(lv.uuid))).isEqualTo(Result.UNCHANGED);
    assertThat(apply(new Change.Unlock(lv.uuid, null))).isEqualTo(Result.DONE);
    assertThat(apply(new Change.Unlock(lv.uuid, NEW_KEY))).isEqualTo(Result.DONE);
    assertThat(lv.tags).containsExactly(VolumeTags.keyFile(NEW_KEY));
    assertThat(host.programs).filteredOn("cryptsetup"::equals).isNotEmpty();
  }

  @Test
  void snapshotsAndClonesKnowTheKeyOfTheirOrigin() throws StorageException {
    host.pool("pool", 200);
    var home =
        host.thin("home", "pool", 50).encrypted("ext4", "/home").tagged(VolumeTags.keyFile(KEY));
    apply(new Change.CreateSnapshot(home.uuid, "night", null, false, true, none()));
    apply(new Change.CreateClone(host.named("night").uuid, "copy", true, none()));
    assertThat(host.named("night").tags).contains(VolumeTags.keyFile(KEY));
    assertThat(host.named("copy").tags).contains(VolumeTags.keyFile(KEY));
  }

  @Test
  void inspectsASnapshotWithItsKeyAndLocksItAgain() throws StorageException {
    var snapshot = snapshot();
    host.named("home").tagged(VolumeTags.keyFile(KEY));
    assertThat(system.data().inspect(request(snapshot), ProgressMonitor.none()).passed()).isTrue();
    assertThat(ran())
        .hasSize(2)
        .anyMatch(line -> line.matches("cryptsetup open .* lumeo-verify-[0-9A-Z]{26}"))
        .anyMatch(line -> line.matches("cryptsetup close lumeo-verify-[0-9A-Z]{26}"));
    assertThat(host.volumes).hasSize(3);
  }

  @Test
  void cannotInspectWithoutAKeyFile() {
    var snapshot = snapshot();
    assertThatThrownBy(() -> system.data().inspect(request(snapshot), ProgressMonitor.none()))
        .isInstanceOf(StorageException.Unsupported.class)
        .hasMessageContaining("cannot inspect vg/night: it is encrypted")
        .hasMessageContaining("unlock-volume vg/home FILE");
    assertThat(host.volumes).as("the clone is gone").hasSize(3);
  }

  /// The origin, which has the key tag, is on another host.
  @Test
  void aCopyUsesTheKeyFileOfAnotherCopy() throws StorageException {
    var night = snapshot().tagged(VolumeTags.copy("n"), VolumeTags.origin("far"));
    host.thin("before", "pool", 50)
        .tagged(VolumeTags.copy("b"), VolumeTags.origin("far"), VolumeTags.keyFile(KEY));
    assertThat(system.data().inspect(request(night), ProgressMonitor.none()).passed()).isTrue();
    assertThat(ran()).anyMatch(line -> line.contains("--key-file " + KEY));
  }

  private LogicalVolume snapshot() {
    host.pool("pool", 200);
    host.thin("home", "pool", 50).encrypted("ext4", "/home");
    var snapshot = host.thin("night", "pool", 50).with("crypto_LUKS", "").of("home");
    snapshot.inside = "ext4";
    return snapshot;
  }

  private static SnapshotInspectionRequest request(LogicalVolume snapshot) {
    return new SnapshotInspectionRequest(snapshot.uuid, true, List.of(), Map.of(), List.of(), null);
  }

  @Test
  void parsesCryptMappings() {
    var tables =
        """
        vg-a-crypt: 0 172032 crypt aes-xts-plain64 :64:logon:cryptsetup:73784419-d0 0 254:4 32768
        old: 0 458752 crypt aes-xts-plain64 0000000000000000 0 254:7 4096 2 allow_discards sector_size:4096
        odd: 0 8 crypt
        """;
    assertThat(CryptMapping.parse(tables))
        .containsOnly(
            Map.entry("254:4", new CryptMapping("vg-a-crypt", 16 * MIB, 84 * MIB, true, false)),
            Map.entry("254:7", new CryptMapping("old", 2 * MIB, 224 * MIB, false, true)));
  }

  private static TreeSet<String> none() {
    return new TreeSet<>();
  }
}
