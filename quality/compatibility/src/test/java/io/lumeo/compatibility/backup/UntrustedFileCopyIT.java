package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.filesystem.UntrustedFileCopy;
import io.lumeo.testing.ExternalTool;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("filesystem")
class UntrustedFileCopyIT {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "false, '755 2 2755 user.note'",
    "true, '6755 2 2755 security.capability,user.note device'"
  })
  void privilegesAreDroppedUnlessTheyAreWanted(boolean keeps, String expected) {
    shell(
        """
        mkdir -m 2755 from; cd from
        cp /bin/true program; chmod 6755 program; ln program link; mknod device c 1 3; ln -s ../from/program outside
        python3 -c "import os
        os.setxattr('program', 'user.note', b'x')
        os.setxattr('program', 'security.capability', bytes([1, 0, 0, 2, 128] + 15 * [0]))"
        """);

    ExternalTool.of(UntrustedFileCopy.command(directory + "/from", directory.resolve("to"), keeps))
        .run()
        .expectSuccess();

    assertThat(
            shell(
                """
                cd to; test -L outside
                attributes=$(python3 -c "import os; print(*sorted(os.listxattr('program')), sep=',')")
                echo $(stat -c '%a %h' program) $(stat -c %a .) $attributes $(ls | grep device)
                """))
        .isEqualTo(expected);
    assertThat(shell("echo $(ls -A)")).isEqualTo("from to");
  }

  @Test
  void everyDroppedPrivilegeIsNamed() {
    shell(
        """
        mkdir from; cd from
        cp /bin/true su; chmod 4755 su; cp /bin/true ping; mknod null c 1 3
        python3 -c "import os; os.setxattr('ping', 'security.capability', bytes([1, 0, 0, 2, 128] + 15 * [0]))"
        """);

    assertThat(dropped("from"))
        .contains(
            "the setuid bit of from/su",
            "the device node from/null",
            "the capabilities of from/ping",
            "--keep-privileges");
    assertThat(dropped("from/ping")).startsWith("without the capabilities of ping");
  }

  private String dropped(String source) {
    var name = Path.of(source).getFileName().toString();
    var command =
        UntrustedFileCopy.command(directory + "/" + source, directory.resolve("to-" + name), false);
    return UntrustedFileCopy.describeDropped(
            ExternalTool.of(command).run().expectSuccess().stdout(), name)
        .orElseThrow();
  }

  private String shell(String script) {
    return ExternalTool.named("sh")
        .run("-ec", "cd \"$0\"\n" + script, directory)
        .expectSuccess()
        .stdout()
        .strip();
  }
}
