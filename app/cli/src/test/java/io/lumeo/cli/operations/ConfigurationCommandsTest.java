package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.commands.CommandRunner;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationLoader;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.state.StateDatabase;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `lumeo config …` with and without a running agent.
class ConfigurationCommandsTest {
  @TempDir Path directory;

  private final List<String> ran = new ArrayList<>();
  private Runnable onSignal = () -> {};
  private final CommandRunner lvm = HostFixture.example();
  private final CommandRunner host =
      ScriptedCommandRunner.answering(command -> {
        if (!command.program().equals("kill")) {
          return lvm.run(command);
        }
        ran.add(command.toString());
        onSignal.run();
        return ScriptedCommandRunner.success("");
      });
  private HostFixture lumeo;
  private Path file;

  @BeforeEach
  void write() throws IOException {
    lumeo = new HostFixture(directory, host);
    file = directory.resolve("lumeo.yaml");
    write("7");
  }

  private void write(String daily) throws IOException {
    Files.writeString(
        file,
        """
        state: %s
        hosts:
          - name: here
            kind: lvm
        policies:
          - id: homes
            volumes:
              - name: home
            schedule: "@daily"
            retention:
              daily: %s
        channels:
          - name: chat
            kind: webhook
            url: https://chat.example.com/hook/very-secret
        """
            .formatted(directory.resolve("state"), daily));
  }

  @Test
  void aRightConfigurationIsCounted() throws IOException {
    assertThat(lumeo.ok("config check"))
        .isEqualTo(
            "%s is valid: 1 system, 1 policy, 0 growth rules, 1 channel, 0 reports\npolicy 'homes' keeps: 7 daily, 4 weekly, 12 monthly, never fewer than 2\n"
                .formatted(file));
    assertThat(lumeo.fields("config check"))
        .containsEntry("hosts", 1L)
        .containsEntry("policies", 1L);
  }

  @Test
  void everyErrorIsListedWithItsPlace() throws IOException {
    Files.writeString(file, "hots: []\npolicies:\n  - id: A\n    schedule: 61 * * * *\n");
    var checked = lumeo.run("config", "check");
    assertThat(checked.exitCode()).isEqualTo(2);
    assertThat(checked.out()).contains("lumeo.yaml:1:1").contains("lumeo.yaml:4:");
    assertThat(checked.err().lines()).hasSize(1);
    assertThat(checked.err())
        .contains(" errors; the first is ")
        .contains("the first is lumeo.yaml:1:1");
    lumeo.fails(2, " errors; the first is ", "config apply");
    assertThat(directory.resolve("state")).doesNotExist();
  }

  @Test
  void missingFileIsNamed() {
    lumeo.fails(2, "(did you mean '--config other.yaml'?)", "config check other.yaml");
    lumeo.fails(3, "does not exist", "config check --config " + directory.resolve("other.yaml"));
    lumeo.environment.put("LUMEO_CONFIG", directory.resolve("third.yaml").toString());
    lumeo.fails(3, "third.yaml", "config check");
  }

  @Test
  void versionsAreStoredComparedAndRolledBack() throws IOException {
    assertThat(lumeo.json("config history")).isEqualTo(List.of());
    lumeo.fails(3, "the configuration history is empty", "config diff");
    lumeo.fails(3, "the configuration history is empty", "config rollback 1 --yes");
    assertThat(lumeo.ok("config apply --dry-run")).startsWith("would apply ");
    assertThat(directory.resolve("state")).doesNotExist();
    assertThat(lumeo.ok("config apply --reason first")).isEqualTo("version 1 is active\n");
    assertThat(lumeo.ok("config apply")).isEqualTo("version 1 is active\n");
    write("14");
    assertThat(lumeo.ok("config diff")).contains("-      daily: 7").contains("+      daily: 14");
    lumeo.ok("config apply --reason longer");
    assertThat(lumeo.ok("config diff")).isEmpty();
    assertThat(lumeo.ok("config diff 1 2"))
        .contains("-      daily: 7")
        .doesNotContain("very-secret");
    assertThat(lumeo.ok("config history")).contains("longer").contains("first");

    lumeo.fails(2, "use --yes", "config rollback 1");
    lumeo.fails(3, "version 9 does not exist", "config rollback 9 --yes");
    assertThat(lumeo.ok("config rollback 1 --dry-run")).contains("would roll back to version 1");
    assertThat(lumeo.ok("config rollback 1 --yes")).isEqualTo("version 3 is active\n");
    assertThat(Files.readString(file)).contains("daily: 7");
    assertThat(ran).isEmpty();
  }

  @Test
  void agentIsNotifiedAndItsResponseReported() throws IOException {
    var state = directory.resolve("state");
    Files.createDirectories(state);
    try (var database = StateDatabase.open(state.resolve("state.db"))) {
      var agent =
          new ConfigurationLoader(
              new ConfigurationDirectory(file),
              new ConfigurationReader(),
              ConfigurationHistory.open(database, InstantSource.system()));
      agent.reload("agent", "start");
      onSignal = () -> agent.reload("agent", "told");
      write("14");
      assertThat(lumeo.ok("config apply --reason longer")).isEqualTo("version 2 is active\n");
      assertThat(lumeo.ok("config history"))
          .as("whose change it was, and not who read it")
          .containsPattern(" 2 +\\S+ +%s +longer\n".formatted(lumeo.processEnvironment().author()));
      assertThat(ran).containsExactly("kill -URG " + ProcessHandle.current().pid());

      assertThat(lumeo.ok("config rollback 1 --yes")).isEqualTo("version 3 is active\n");
      assertThat(Files.readString(file)).contains("daily: 7");

      write("30");
      lumeo.fails(7, "'lumeo config apply' first", "config rollback 1 --yes");
      onSignal = () -> {};
      lumeo.fails(15, "did not activate the configuration", "config apply");
    }
  }

  @Test
  void showRedactsSecrets() {
    assertThat(lumeo.ok("config show")).contains("name: chat").doesNotContain("very-secret");
    assertThat(lumeo.ok("config schema")).startsWith("{\n").contains("json-schema.org");
  }

  @Test
  void aFileOfAnAutoscalerBecomesOne() throws IOException {
    var old = directory.resolve("old.json");
    Files.writeString(
        old,
        """
        [{"lv_path": "/dev/vg0/home", "mount_point": "/home", "threshold_percent": 80,
          "increment_gb": 5, "interval_seconds": 60}]
        """);
    var yaml = lumeo.ok("config import " + old);
    Files.writeString(directory.resolve("new.yaml"), yaml);
    assertThat(
            lumeo
                .run("config", "check", "--config", directory.resolve("new.yaml").toString())
                .out())
        .contains("1 growth rule,");

    Files.writeString(old, "[{\"lv_path\": \"nowhere\"}]");
    var half = lumeo.run("config", "import", old.toString());
    assertThat(half.exitCode()).isEqualTo(2);
    assertThat(half.err()).contains("old.json:1:");
    lumeo.fails(3, "does not exist", "config import " + directory.resolve("nothing"));
  }
}
