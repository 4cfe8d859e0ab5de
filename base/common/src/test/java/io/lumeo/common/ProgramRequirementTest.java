package io.lumeo.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProgramRequirementTest {

  @ParameterizedTest
  @CsvSource({
    "THIN_TOOLS, 0.8.5, false",
    "THIN_TOOLS, 0.9.0-7.el8, true",
    "THIN_TOOLS, thin_delta 1.0.0, false",
    "THIN_TOOLS, thin_delta 1.0.5, false",
    "THIN_TOOLS, thin_delta 1.0.6, true",
    "THIN_TOOLS, 1.0.12, true",
    "QEMU, qemu-storage-daemon version 6.2.0 (Debian 1:7.2.0), false",
    "QEMU, qemu-storage-daemon version 10.0.2, true",
    "CEPH, ceph version 15.2.17 (8a82819d) octopus (stable), false",
    "CEPH, ceph version 18.2.4 (e7ad5345) reef (stable), true"
  })
  void readsWhatTheProgramsPrint(ProgramRequirement program, String output, boolean isSupported) {
    assertThat(program.objection(output).isEmpty()).isEqualTo(isSupported);
  }

  @Test
  void theReferenceHasEveryMinimum() throws IOException {
    var page =
        Files.readString(Path.of(System.getProperty("lumeo.root"), "docs/reference/versions.md"));

    for (var requirement : ProgramRequirement.values()) {
      assertThat(page)
          .contains("| %s | %s".formatted(requirement.program(), requirement.minimum()));
    }
  }
}
