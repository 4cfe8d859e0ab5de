package io.lumeo.architecture;

import static com.tngtech.archunit.lang.conditions.ArchConditions.onlyDependOnClassesThat;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.lumeo.testing.Slow;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/// Enforces the package dependencies of ARCHITECTURE.md.
@Slow
class LayersTest {
  private static final Pattern MODULE = Pattern.compile("io\\.lumeo\\.(cluster\\.)?\\w+");
  private static final Map<String, String> LAYERS_BY_PACKAGE = new HashMap<>();

  /// The agent's dependencies: all of `manage` except the drivers. Its three packages may use each
  /// other.
  private static final Set<String> AGENT =
      Set.of(
          "http",
          "agent",
          "changes",
          "agent.runs",
          "agent.monitoring",
          "block",
          "block.linux",
          "storage",
          "commands",
          "filesystem",
          "helper",
          "copies",
          "copies.backup",
          "copies.objects",
          "copies.restic",
          "state",
          "policies",
          "forecasts",
          "configuration",
          "audit",
          "alerts",
          "reports.doctor",
          "reports");

  /// Maps each package to the other Lumeo packages that it may use. Unlisted packages and
  /// dependencies are forbidden.
  private static final Map<String, Set<String>> ARROWS =
      new TreeMap<>(
          Map.ofEntries(
              entry("problem", Set.of()),
              entry("common", Set.of()),
              entry("block", Set.of("block.linux")),
              entry("block.linux", Set.of("block")),
              entry("persistentdata", Set.of("block")),
              entry("thin", Set.of("persistentdata", "block", "block.linux")),
              entry("storage", Set.of("block")),
              entry("commands", Set.of()),
              entry("filesystem", Set.of("commands", "block")),
              entry("helper", Set.of("commands", "filesystem")),
              entry("lvm", Set.of("storage", "commands", "filesystem", "helper")),
              entry("ceph", Set.of("storage", "block", "commands", "filesystem")),
              entry("copies", Set.of("storage")),
              entry("copies.objects", Set.of("storage", "block")),
              entry("copies.restic", Set.of("copies.objects", "storage")),
              entry(
                  "copies.backup",
                  Set.of("copies", "copies.objects", "copies.restic", "storage", "block")),
              entry("state", Set.of()),
              entry("policies", Set.of("storage")),
              entry("forecasts", Set.of("storage", "block", "state")),
              entry("configuration", Set.of("alerts", "policies", "state", "storage")),
              entry("audit", Set.of("state", "storage")),
              entry("alerts", Set.of("http", "storage", "state")),
              entry("reports", Set.of("storage", "alerts")),
              entry("changes", Set.of("audit", "block", "commands", "state", "storage")),
              entry("agent", AGENT),
              entry("agent.runs", AGENT),
              entry("agent.monitoring", AGENT),
              entry("reports.doctor", Set.of("storage", "alerts", "policies")),
              entry("tuning", Set.of("storage", "commands", "lvm", "forecasts")),
              entry(
                  "host",
                  Set.of(
                      "block",
                      "block.linux",
                      "commands",
                      "filesystem",
                      "nbd",
                      "http",
                      "storage",
                      "copies",
                      "thin")),
              entry("nbd", Set.of("block", "block.linux")),
              entry("grpc", Set.of()),
              entry("certificates", Set.of("http", "block")),
              entry(
                  "plugins",
                  Set.of(
                      "host", "filesystem", "cli", "service", "grpc", "http", "storage", "block")),
              entry("pools", Set.of("storage", "thin", "block")),
              entry("cluster.protocol", Set.of("storage", "block")),
              entry("cluster.metadata", Set.of("cluster.protocol", "storage", "block")),
              entry(
                  "cluster.master",
                  Set.of("cluster.metadata", "cluster.protocol", "storage", "block")),
              entry("cluster.erasure", Set.of("cluster.protocol", "block", "block.linux")),
              entry("cluster.store", Set.of("thin", "cluster.protocol", "storage", "block")),
              entry(
                  "cluster.datanode",
                  Set.of(
                      "cluster.erasure", "cluster.store", "cluster.protocol", "storage", "block")),
              entry("cluster.gateway", Set.of("nbd", "cluster.protocol", "storage", "block")),
              entry(
                  "cluster.files",
                  Set.of(
                      "cluster.erasure",
                      "cluster.gateway",
                      "cluster.network",
                      "cluster.protocol",
                      "storage",
                      "block")),
              entry(
                  "cluster.network",
                  Set.of("certificates", "http", "cluster.protocol", "storage", "block")),
              entry(
                  "cluster.api",
                  Set.of(
                      "http",
                      "cluster.files",
                      "cluster.network",
                      "cluster.protocol",
                      "storage",
                      "block")),
              entry(
                  "cluster.consensus",
                  Set.of("cluster.network", "cluster.protocol", "storage", "block")),
              entry(
                  "cluster.backup",
                  Set.of(
                      "copies.backup",
                      "copies.objects",
                      "copies.restic",
                      "cluster.metadata",
                      "cluster.network",
                      "cluster.protocol",
                      "storage",
                      "block")),
              entry(
                  "cluster.node",
                  Set.of(
                      "certificates",
                      "http",
                      "s3",
                      "cluster.backup",
                      "cluster.api",
                      "cluster.master",
                      "cluster.metadata",
                      "cluster.datanode",
                      "cluster.store",
                      "cluster.files",
                      "cluster.gateway",
                      "cluster.network",
                      "cluster.protocol",
                      "nbd",
                      "storage",
                      "block")),
              entry(
                  "cluster.driver",
                  Set.of(
                      "cluster.backup",
                      "cluster.files",
                      "cluster.gateway",
                      "cluster.network",
                      "nbd",
                      "cluster.protocol",
                      "storage",
                      "block")),
              entry("accounts", Set.of("http", "state", "storage", "block")),
              entry("accounts.oidc", Set.of("http")),
              entry("http", Set.of("block", "block.linux", "storage")),
              entry("s3", Set.of("cluster.files", "cluster.protocol", "http", "storage", "block")),
              entry(
                  "fuse",
                  Set.of("cluster.files", "cluster.protocol", "commands", "block", "block.linux")),
              entry(
                  "rest",
                  Set.of(
                      "service",
                      "accounts",
                      "http",
                      "accounts.oidc",
                      "state",
                      "storage",
                      "pools",
                      "thin",
                      "block")),
              entry(
                  "service",
                  Set.of(
                      "certificates",
                      "host",
                      "http",
                      "accounts",
                      "agent",
                      "changes",
                      "agent.runs",
                      "agent.monitoring",
                      "alerts",
                      "audit",
                      "block",
                      "block.linux",
                      "copies.backup",
                      "copies.objects",
                      "copies.restic",
                      "cluster.backup",
                      "cluster.driver",
                      "cluster.files",
                      "cluster.network",
                      "cluster.protocol",
                      "commands",
                      "filesystem",
                      "helper",
                      "configuration",
                      "copies",
                      "reports.doctor",
                      "forecasts",
                      "fuse",
                      "lvm",
                      "nbd",
                      "policies",
                      "pools",
                      "reports",
                      "s3",
                      "state",
                      "storage",
                      "thin",
                      "tuning")),
              entry(
                  "rest.operations",
                  Set.of(
                      "filesystem",
                      "http",
                      "copies.backup",
                      "copies.restic",
                      "cluster.driver",
                      "cluster.files",
                      "s3",
                      "cluster.protocol",
                      "rest",
                      "service",
                      "accounts",
                      "agent",
                      "changes",
                      "agent.runs",
                      "agent.monitoring",
                      "storage",
                      "policies",
                      "forecasts",
                      "configuration",
                      "audit",
                      "alerts",
                      "reports",
                      "state",
                      "pools",
                      "block")),
              entry("cli", Set.of("host", "service", "agent", "changes", "block", "storage")),
              entry(
                  "cli.storage", Set.of("policies", "host", "cli", "service", "block", "storage")),
              entry(
                  "cli.pools",
                  Set.of(
                      "host",
                      "filesystem",
                      "cli",
                      "cli.storage",
                      "service",
                      "pools",
                      "thin",
                      "block",
                      "storage")),
              entry(
                  "cli.cluster",
                  Set.of(
                      "cli",
                      "service",
                      "cluster.backup",
                      "cluster.driver",
                      "cluster.files",
                      "cluster.protocol",
                      "http",
                      "s3",
                      "storage",
                      "block")),
              entry("cli.replica", Set.of("cli", "service", "storage")),
              entry("cli.lvm", Set.of("cli", "service", "storage")),
              entry(
                  "cli.operations",
                  Set.of(
                      "cli",
                      "cli.cluster",
                      "cli.lvm",
                      "cli.pools",
                      "cli.replica",
                      "cli.storage",
                      "service",
                      "agent",
                      "changes",
                      "agent.runs",
                      "agent.monitoring",
                      "audit",
                      "block",
                      "copies.backup",
                      "copies.objects",
                      "copies.restic",
                      "configuration",
                      "reports.doctor",
                      "forecasts",
                      "policies",
                      "storage",
                      "tuning")),
              entry(
                  "server",
                  Set.of(
                      "certificates",
                      "block.linux",
                      "host",
                      "policies",
                      "http",
                      "cluster.backup",
                      "alerts",
                      "audit",
                      "cli",
                      "cli.pools",
                      "cli.operations",
                      "plugins",
                      "cluster.node",
                      "cluster.network",
                      "cluster.protocol",
                      "storage",
                      "agent",
                      "changes",
                      "agent.monitoring",
                      "configuration",
                      "state",
                      "accounts",
                      "accounts.oidc",
                      "rest",
                      "service",
                      "rest.operations",
                      "pools",
                      "nbd",
                      "thin",
                      "block")),
              entry("testing", Set.of("block", "cluster.protocol", "commands", "storage")),
              entry(
                  "benchmarks",
                  Set.of(
                      "service",
                      "cluster.erasure",
                      "cluster.files",
                      "cluster.master",
                      "cluster.metadata",
                      "cluster.network",
                      "cluster.node",
                      "cluster.store",
                      "cluster.protocol",
                      "server",
                      "cli",
                      "nbd",
                      "thin",
                      "pools",
                      "persistentdata",
                      "block",
                      "lvm",
                      "s3",
                      "commands",
                      "storage",
                      "testing"))));

  @Test
  void everyClassOfEveryModuleIsScanned() {
    var expected = new TreeSet<String>();
    for (var file : ProductionCode.sourceFiles()) {
      expected.add(file.getFileName().toString().replace(".java", ""));
    }
    var scanned = new TreeSet<String>();
    for (var type : ProductionCode.classes()) {
      scanned.add(topLevel(type).getSimpleName());
    }
    assertThat(scanned).containsAll(expected);
    assertThat(ProductionCode.modules()).hasSizeGreaterThanOrEqualTo(8);
  }

  @Test
  void everyPackageIsInThePicture() {
    var packages = new TreeSet<String>();
    for (var type : ProductionCode.classes()) {
      if (!isDescriptor(type)) {
        packages.add(layerOf(type));
      }
    }
    assertThat(packages).isSubsetOf(ARROWS.keySet().stream().map(LayersTest::ours).toList());
  }

  @TestFactory
  Stream<DynamicTest> arrowsPointOneWay() {
    return ARROWS.entrySet().stream()
        .map(arrow ->
            DynamicTest.dynamicTest(
                arrow.getKey() + " knows only " + new TreeSet<>(arrow.getValue()),
                () -> checkArrow(arrow.getKey(), arrow.getValue())));
  }

  private static void checkArrow(String from, Set<String> to) {
    var known = new TreeSet<>(to.stream().map(LayersTest::ours).toList());
    known.add(ours(from));
    known.add(ours("common"));
    known.add(ours("problem")); // every package may report problems
    classes()
        .that(
            DescribedPredicate.<JavaClass>describe(
                "are in " + from, type -> layerOf(type).equals(ours(from))))
        .should(
            onlyDependOnClassesThat(
                new DescribedPredicate<JavaClass>("are foreign or in " + known) {
                  @Override
                  public boolean test(JavaClass type) {
                    return !type.getPackageName().startsWith("io.lumeo")
                        || type.isAssignableTo(
                            "io.lumeo.block.StorageException") // and throw errors
                        || known.contains(layerOf(type));
                  }
                }))
        .allowEmptyShould(true)
        .check(ProductionCode.classes());
  }

  @Test
  void noModuleUsesAHigherLayer() {
    var ranks = new HashMap<String, Integer>();
    for (var type : ProductionCode.classes()) {
      var file = Path.of(type.getSource().orElseThrow().getUri());
      ranks.put(
          type.getName(),
          ProductionCode.LAYERS.indexOf(
              ProductionCode.ROOT.relativize(file).getName(0).toString()));
    }
    assertThat(Set.copyOf(ranks.values())).hasSameSizeAs(ProductionCode.LAYERS).doesNotContain(-1);
    assertThat(
            ProductionCode.classes().stream()
                .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                .filter(use ->
                    ranks.getOrDefault(use.getTargetClass().getName(), 0)
                        > ranks.get(use.getOriginClass().getName())))
        .isEmpty();
  }

  @Test
  void everyPackageFitsOnAScreen() {
    ProductionCode.sourceFiles().stream()
        .collect(Collectors.groupingBy(Path::getParent, Collectors.counting()))
        .forEach((directory, files) ->
            assertThat(files).as("files in %s", directory).isLessThanOrEqualTo(40));
  }

  @Test
  void theArchitecturePageListsEveryModule() {
    assertThat(ProductionCode.ROOT.resolve("ARCHITECTURE.md"))
        .content()
        .contains(
            ProductionCode.modules().stream()
                .map(module -> "| `%s` |".formatted(ProductionCode.ROOT.relativize(module)))
                .toList());
  }

  @Test
  void modulesHaveNoCycles() {
    var modules =
        new SliceAssignment() {
          @Override
          public SliceIdentifier getIdentifierOf(JavaClass type) {
            var module = MODULE.matcher(type.getPackageName());
            return module.lookingAt()
                ? SliceIdentifier.of(module.group())
                : SliceIdentifier.ignore();
          }

          @Override
          public String getDescription() {
            return "modules";
          }
        };
    slices().assignedFrom(modules).should().beFreeOfCycles().check(ProductionCode.classes());
  }

  @Test
  void onlyTheLinuxPackageCallsNativeCode() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.lumeo.block.linux")
        .should()
        .dependOnClassesThat()
        .haveFullyQualifiedName("java.lang.foreign.Linker")
        .orShould()
        .dependOnClassesThat()
        .haveFullyQualifiedName("java.lang.foreign.SymbolLookup")
        .check(ProductionCode.classes());
  }

  private static JavaClass topLevel(JavaClass type) {
    return type.getEnclosingClass().map(LayersTest::topLevel).orElse(type);
  }

  private static boolean isDescriptor(JavaClass type) {
    return type.getSimpleName().equals("module-info");
  }

  private static String ours(String leaf) {
    return "io.lumeo." + leaf;
  }

  /// Returns the nearest enclosing package that has a dependency rule.
  private static String layerOf(JavaClass type) {
    return LAYERS_BY_PACKAGE.computeIfAbsent(type.getPackageName(), LayersTest::findLayer);
  }

  private static String findLayer(String packageName) {
    return ARROWS.keySet().stream()
        .map(LayersTest::ours)
        .filter(name -> (packageName + ".").startsWith(name + "."))
        .max(Comparator.comparingInt(String::length))
        .orElse(packageName);
  }
}
