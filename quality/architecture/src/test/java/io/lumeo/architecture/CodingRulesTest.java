package io.lumeo.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.syntax.elements.GivenClassesConjunction;
import io.lumeo.testing.Slow;
import java.io.PrintStream;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// The rules of CODE.md that the compiler does not check.
@Slow
class CodingRulesTest {
  private static final String[] ENGINE = {
    "io.lumeo.block", "io.lumeo.block.linux", "io.lumeo.persistentdata", "io.lumeo.thin.."
  };

  @Test
  void publicClassesHaveUniqueSimpleNames() {
    assertThat(
            ProductionCode.classes().stream()
                .filter(JavaClass::isTopLevelClass)
                .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
                .map(JavaClass::getSimpleName))
        .isNotEmpty()
        .doesNotHaveDuplicates();
  }

  /// Reflection returns methods in no fixed order, so the help would differ from run to run.
  @Test
  void optionsAreNotDeclaredByMethods() {
    check(noMethods().should().beAnnotatedWith("picocli.CommandLine$Option"));
  }

  @Test
  void onlyTheCommandPrints() {
    check(
        noClasses()
            .that()
            .resideOutsideOfPackages("io.lumeo.cli", "io.lumeo.server..", "io.lumeo.benchmarks..")
            .should()
            .accessField(System.class, "out")
            .orShould()
            .accessField(System.class, "err"));
    check(noClasses().should().callMethod(Throwable.class, "printStackTrace"));
    check(noClasses().should().callMethod(Throwable.class, "printStackTrace", PrintStream.class));
  }

  @Test
  void theEngineTakesTimeFromItsClockAndChanceFromItsCaller() {
    check(
        engine()
            .and()
            .haveSimpleNameNotEndingWith("Clock")
            .should()
            .callMethod(System.class, "currentTimeMillis")
            .orShould()
            .callMethod(Instant.class, "now")
            .orShould()
            .callMethod(Clock.class, "systemUTC")
            .orShould()
            .callMethod(Clock.class, "systemDefaultZone")
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(Random.class));
  }

  @Test
  void theEngineOpensNoSockets() {
    check(
        engine()
            .should()
            .dependOnClassesThat()
            .haveNameMatching("java\\.(net|nio\\.channels)\\..*(Socket|Inet|Connection|http).*"));
  }

  @Test
  void theEngineNeedsNoLibrary() {
    check(
        classes()
            .that(resideInAnyPackage(ENGINE))
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                "java..",
                "io.lumeo..",
                "org.jspecify.annotations",
                "com.fasterxml.jackson.annotation"));
  }

  @Test
  void persistentDataDecidesAndStartsNoThreads() {
    check(
        noClasses()
            .that()
            .resideInAPackage("io.lumeo.persistentdata")
            .should()
            .dependOnClassesThat()
            .haveFullyQualifiedName("java.util.concurrent.ExecutorService")
            .orShould()
            .dependOnClassesThat()
            .haveFullyQualifiedName("java.util.concurrent.Executors")
            .orShould()
            .callMethod(Thread.class, "start")
            .orShould()
            .callMethod(Thread.class, "startVirtualThread", Runnable.class)
            .orShould()
            .callMethod(Thread.class, "ofVirtual"));
  }

  /// A second mapper would have other names and be less strict; use `JsonRecordMapper`.
  @Test
  void thereIsOneMapper() {
    check(
        noClasses()
            .that()
            .resideOutsideOfPackage("io.lumeo.common.json")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("tools.jackson.databind.."));
  }

  @Test
  void nobodySleeps() {
    check(
        noClasses()
            .should()
            .callMethod(Thread.class, "sleep", long.class)
            .orShould()
            .callMethod(Thread.class, "sleep", Duration.class));
  }

  @Test
  void fieldsOfExportedPackagesAreFinalIfPublic() {
    var internal =
        ModuleFinder.of(ProductionCode.outputs().toArray(Path[]::new)).findAll().stream()
            .map(ModuleReference::descriptor)
            .flatMap(module ->
                module.packages().stream()
                    .filter(name ->
                        module.exports().stream()
                            .noneMatch(export -> export.source().equals(name))))
            .toArray(String[]::new);
    check(
        fields()
            .that()
            .arePublic()
            .and()
            .areDeclaredInClassesThat()
            .resideOutsideOfPackages(internal)
            .should()
            .beFinal());
  }

  private static GivenClassesConjunction engine() {
    return noClasses().that(resideInAnyPackage(ENGINE));
  }

  private static void check(ArchRule rule) {
    rule.allowEmptyShould(true).check(ProductionCode.classes());
  }
}
