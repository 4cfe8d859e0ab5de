package io.lumeo.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import io.lumeo.testing.Slow;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Verifies that code above the drivers depends on capabilities and cannot determine the kind of a
/// system or pool.
@Slow
class DriversTest {
  /// The drivers, and the class that chooses one for a configured system.
  private static final String DRIVERS =
      "lvm\\..*|pools\\..*|service.client.DirectoryPoolStorageSystem|service.local.HostResolver";

  /// LVM-specific code: tuning, benchmarks and block device tools.
  private static final String LVM_VERBS =
      "(tuning|benchmarks)\\..*|service.local.(AttachedVolume|NbdVolumeInspector)|service.environment.LvmScanGuard";

  @Test
  void onlyItsOwnVerbsKnowTheLvmDriver() {
    onlyKnownTo("lvm\\..*", DRIVERS + "|" + LVM_VERBS);
  }

  @Test
  void nobodyKnowsCeph() {
    onlyKnownTo("ceph\\..*", "ceph\\..*");
  }

  /// Only those who store or serve a volume, and the backup format, know how they are encoded.
  @Test
  void grantsAndPropertiesAreTypedAboveTheDrivers() {
    var codec = "VolumeGrant.(in|tag)|PropertyTags.(encode|decode)|VolumeSettings.encode";
    assertThat(
            ProductionCode.classes().stream()
                .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                .filter(call ->
                    (call.getTargetOwner().getSimpleName() + "." + call.getName()).matches(codec))
                .map(call -> call.getOriginOwner().getName()))
        .isNotEmpty()
        .allMatch(name ->
            name.matches(
                withNestedClasses(
                    "(storage|pools|cluster)\\..*|.*\\.(PoolNbdExports|PoolMetricsExporter|RecoveryManifest(V1)?|CliPoolCommandFormatter)")));
  }

  /// Other code reads the properties in a pool's traits.
  @Test
  void onlyDriversSelectPropertiesByTheKindOfSystem() {
    onlyKnownTo(
        "storage.property.Property.SystemKind",
        "(storage.property|pools|lvm|ceph|cluster.driver)\\..*");
  }

  @Test
  void nothingDependsOnNativePoolDriver() {
    onlyKnownTo("pools.PoolStorageSystem", DRIVERS + "|benchmarks\\..*");
  }

  /// Pools share the NBD certificates with the cluster.
  @Test
  void onlyItsOwnCommandsAndResourcesKnowTheCluster() {
    onlyKnownTo(
        "cluster\\.(?!network.Nbd(ClientCertificate|ServerDirectory)).*",
        "(cluster|cli.cluster|service.cluster|s3|fuse|server|benchmarks|simulation|testing)\\..*|rest.operations.(Cluster|ObjectStorage)Endpoints");
  }

  @Test
  void theSharedCommandsKnowNoDriver() {
    noClasses()
        .that()
        .resideInAPackage("io.lumeo.cli.storage")
        .should()
        .dependOnClassesThat()
        .haveNameMatching("io.lumeo.(lvm|pools|thin|rest|configuration|cli.(lvm|pools))[.].*")
        .check(ProductionCode.classes());
  }

  @Test
  void onlyLocationParsersAndOpenersDependOnItsKind() {
    onlyKnownTo(
        "configuration.settings.HostSettings.(LocalLvm|RemoteLvm|LumeoPool|DriverLocation)",
        DRIVERS + "|configuration.settings.(HostSettings|HostKeys)");
  }

  @Test
  void driversLeaveTheSharedRulesToThePlanBuilder() {
    var drivers =
        List.of("io.lumeo.pools", "io.lumeo.lvm", "io.lumeo.ceph", "io.lumeo.cluster.driver");
    var builders =
        ProductionCode.classes().get("io.lumeo.storage.plan.PlanBuilder").getSubclasses();
    assertThat(builders.stream().map(type -> type.getPackageName().replace(".plan", "")))
        .containsOnlyOnceElementsOf(drivers);

    var calls =
        ProductionCode.classes().stream()
            .filter(type -> drivers.stream().anyMatch(type.getPackageName()::startsWith))
            .flatMap(type -> type.getCodeUnitCallsFromSelf().stream())
            .map(call -> call.getTargetOwner().getSimpleName() + "." + call.getName())
            .collect(Collectors.toSet());
    assertThat(calls)
        .contains("TrashPlanner.purge")
        .doesNotContain(
            "Plan.<init>",
            "VolumeTags.trashUntil",
            "VolumeTags.trashedUntilIn",
            "VolumeTags.incompleteCopy",
            "VolumeTags.checkForNewVolume",
            "VolumeTags.checkNotReserved");
  }

  /// A decorator then overrides only the capability that it changes.
  @Test
  void eachCapabilityIsAnObjectOfItsOwn() {
    var roles =
        Stream.of(
                "StorageSystem",
                "SystemMonitoring",
                "SpaceAccounting",
                "VolumeDataAccess",
                "ScrubAccess",
                "PlanRecovery")
            .map(name -> ProductionCode.classes().get("io.lumeo.storage." + name));

    assertThat(roles.flatMap(role -> role.getAllSubclasses().stream()).map(JavaClass::getName))
        .contains("io.lumeo.lvm.LvmStorageSystem", "io.lumeo.lvm.LvmMonitoring")
        .doesNotHaveDuplicates();
  }

  /// Both are regular expressions for class names without `io.lumeo.`.
  private static void onlyKnownTo(String known, String allowed) {
    var target = withNestedClasses(known);
    assertThat(ProductionCode.classes()).anyMatch(type -> type.getName().matches(target));
    noClasses()
        .that()
        .haveNameNotMatching(withNestedClasses(allowed))
        .should()
        .dependOnClassesThat()
        .haveNameMatching(target)
        .check(ProductionCode.classes());
  }

  private static String withNestedClasses(String names) {
    return "io.lumeo.(" + names + ")([$].*)?";
  }
}
