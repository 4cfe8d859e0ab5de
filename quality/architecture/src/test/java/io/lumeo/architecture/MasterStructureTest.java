package io.lumeo.architecture;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.lumeo.testing.Slow;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/// Keeps the master's components free of cycles, so that each can be read and tested by itself.
@Slow
class MasterStructureTest {
  @Test
  void packagesFormNoCycle() {
    assertAcyclic(JavaClass::getPackageName);
  }

  @Test
  void sourceFilesFormNoCycle() {
    assertAcyclic(type -> type.getName().replaceFirst("\\$.*", ""));
  }

  private static void assertAcyclic(Function<JavaClass, String> unit) {
    slices()
        .assignedFrom(new MasterSlices(unit))
        .should()
        .beFreeOfCycles()
        .check(ProductionCode.classes());
  }

  private record MasterSlices(Function<JavaClass, String> unit) implements SliceAssignment {
    @Override
    public SliceIdentifier getIdentifierOf(JavaClass type) {
      return type.getName().startsWith("io.lumeo.cluster.master.")
          ? SliceIdentifier.of(unit.apply(type))
          : SliceIdentifier.ignore();
    }

    @Override
    public String getDescription() {
      return "cluster/master";
    }
  }
}
