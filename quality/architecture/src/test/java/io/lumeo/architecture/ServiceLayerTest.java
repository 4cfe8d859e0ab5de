package io.lumeo.architecture;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The CLI and the REST resources parse, call a service, and render (docs/design/service-layer.md).
@Slow
class ServiceLayerTest {
  private static final String FRONT_ENDS = "io.lumeo.(cli|rest.operations)[.].*";

  private static final List<String> ENTRY_POINTS =
      List.of(
          "InventoryService.pools",
          "VolumeLister.list",
          "AlertService.list",
          "SilenceService.list",
          "SilenceService.add",
          "SilenceService.end",
          "ForecastService.forecasts",
          "IoStatService.next",
          "DoctorService.examine",
          "BackupService.repositories",
          "BackupService.addRepository",
          "BackupService.list",
          "BackupService.create",
          "BackupService.verify",
          "BackupService.restore",
          "BackupService.forget",
          "BackupService.prune");

  /// Methods whose strings are names or addresses.
  private static final List<String> RETURN_NAMES =
      List.of("toString", "initialize", "trust", "forget");

  @Test
  void frontEndsNeverBuildAChange() {
    assertOnlyServicesCall(call ->
        call.getName().equals("<init>")
            && call.getTargetOwner().isAssignableTo("io.lumeo.storage.plan.Change"));
  }

  @Test
  void frontEndsNeverCallAStorageSystem() {
    assertOnlyServicesCall(
        call -> call.getTargetOwner().isAssignableTo("io.lumeo.storage.StorageSystem"));
  }

  @Test
  void frontEndsNeverUseThePipelineOrStartARun() {
    assertOnlyServicesCall(
        classes(
            "Change(Service|Request|Runner|Recorder)|(?!Upcoming)\\w+Run|TrashPurger|VolumeMigrator|SnapshotOperations|\\w*Agent|AgentMonitoring|OnDemandMonitoring|HealthChecker|StorageTuner"));
  }

  @Test
  void frontEndsNeverOpenAStore() {
    assertOnlyServicesCall(
        classes(
            "\\w+Store|(?!File)\\w+History|StateDatabase|AuditLog|AgentState|PolicyEditor|Configuration(File|Directory)"));
  }

  @Test
  void frontEndsNeverOpenASystem() {
    assertOnlyServicesCall(
        classes(
                "StorageSystemLocator|ResolvedStorageSystem|HostResolver|ManagedHost|PoolServerClient|StateDatabaseSession|(Local)?ServiceContext")
            .and(call -> !call.getName().equals("<init>")));
  }

  @Test
  void frontEndsUseOnlyValuesOfDriversAndEngines() {
    assertOnlyServicesCall(call -> {
      var owner = call.getTargetOwner();
      return owner
              .getName()
              .matches("io.lumeo.(thin|pools|lvm|ceph|cluster|copies|s3|fuse|nbd|commands)[.].*")
          && !owner.isRecord()
          && !owner.isEnum();
    });
  }

  @Test
  void bothFrontEndsUseTheSameEntryPoints() {
    for (var frontEnd : List.of("io.lumeo.cli[.].*", "io.lumeo.rest[.].*")) {
      assertThat(
              callsFrom(frontEnd)
                  .map(call -> call.getTargetOwner().getSimpleName() + "." + call.getName())
                  .filter(ENTRY_POINTS::contains)
                  .distinct())
          .as(frontEnd)
          .containsExactlyInAnyOrderElementsOf(ENTRY_POINTS);
    }
  }

  @Test
  void onlyTheEntryPointsReadObservationsAndSilences() {
    var callers =
        callsFrom("io.lumeo.(cli|rest|service)[.].*")
            .filter(classes("SystemObserver|AlertStore|HealthChecker"))
            .filter(call -> !call.getOriginOwner().equals(call.getTargetOwner()))
            .map(call -> call.getOriginOwner().getSimpleName());
    // The placement check shows no observation, and must not make a server poll its hosts.
    assertThat(callers)
        .isNotEmpty()
        .allMatch(name ->
            isSharedService(name) || name.matches("ServerServiceContext|RepositoryPlacementCheck"));
  }

  @Test
  void sharedServicesReturnFieldsInsteadOfSentences() {
    var methods =
        ProductionCode.classes().stream()
            .filter(type -> isSharedService(type.getSimpleName()))
            .flatMap(type -> type.getMethods().stream())
            .filter(method ->
                method.getModifiers().contains(JavaModifier.PUBLIC)
                    && !RETURN_NAMES.contains(method.getName()));
    assertThat(methods)
        .isNotEmpty()
        .noneMatch(method ->
            method.getReturnType().getName().matches("(java.util.List<)?java.lang.String>?"));
  }

  private static boolean isSharedService(String simpleName) {
    return ENTRY_POINTS.stream().anyMatch(method -> method.startsWith(simpleName + "."));
  }

  @Test
  void theCliRequiresOnlyTheServiceModule() throws IOException {
    var descriptor =
        Files.readAllLines(ProductionCode.ROOT.resolve("app/cli/src/main/java/module-info.java"));
    assertThat(descriptor)
        .filteredOn(line -> line.matches(" *requires.* io.lumeo.*"))
        .containsExactly("  requires transitive io.lumeo.service;");
  }

  @Test
  void theServicePackagesFormNoCycle() {
    var services =
        ProductionCode.classes().that(JavaClass.Predicates.resideInAPackage("io.lumeo.service.."));

    slices().matching("io.lumeo.(**)").should().beFreeOfCycles().check(services);
  }

  private static Predicate<JavaAccess<?>> classes(String simpleNames) {
    return call ->
        call.getTargetOwner().getName().matches("io\\.lumeo\\..*\\.(" + simpleNames + ")");
  }

  /// Also requires that the services make such calls, so that a rule cannot pass by matching
  /// nothing.
  private static void assertOnlyServicesCall(Predicate<JavaAccess<?>> rule) {
    assertThat(callsFrom("io.lumeo.service[.].*").anyMatch(rule)).isTrue();
    assertThat(callsFrom(FRONT_ENDS).filter(rule).map(JavaAccess::getDescription)).isEmpty();
  }

  private static Stream<JavaAccess<?>> callsFrom(String classNames) {
    var origins =
        ProductionCode.classes().stream()
            .filter(type -> type.getName().matches(classNames))
            .toList();
    assertThat(origins).isNotEmpty();
    return origins.stream().flatMap(type -> type.getCodeUnitAccessesFromSelf().stream());
  }
}
