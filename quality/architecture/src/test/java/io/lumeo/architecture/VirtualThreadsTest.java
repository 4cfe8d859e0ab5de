package io.lumeo.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import io.lumeo.testing.Slow;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// File I/O never runs on a virtual thread, because a mount that hangs would block its carrier.
/// Almost any code can reach a file, if only by logging, so the product creates no virtual threads.
/// `HttpHandlerThreadsTest` covers those that Helidon creates.
@Slow
class VirtualThreadsTest {
  private static final Set<String> FACTORIES =
      Set.of("ofVirtual", "startVirtualThread", "newVirtualThreadPerTaskExecutor", "mapConcurrent");

  @Test
  void theProductCreatesNoVirtualThreads() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.lumeo.testing..", "io.lumeo.benchmarks..")
        .should()
        .accessTargetWhere(
            describe("a virtual thread is created", access -> FACTORIES.contains(access.getName())))
        .check(ProductionCode.classes());
  }
}
