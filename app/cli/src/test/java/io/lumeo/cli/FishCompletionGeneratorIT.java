package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The completion script in a real fish shell.
class FishCompletionGeneratorIT {
  @TempDir Path directory;

  private CommandLineFixture lumeo;

  @BeforeEach
  void makeAPool() {
    lumeo = new CommandLineFixture(directory);
    assertThat(lumeo.run("pool", "create", "--data-size", "64M").exitCode()).isZero();
  }

  @Test
  void fishCompletesWithIt() throws IOException {
    var script =
        Files.writeString(
            directory.resolve("completion.fish"),
            CommandLineFixture.run(null, new String[] {"completion", "fish"}).out());
    assertThat(completedByFish(script, "lumeo vol")).containsExactly("volume");
    assertThat(completedByFish(script, "lumeo snapshot ro")).containsExactly("rollback");
    assertThat(completedByFish(script, "lumeo volume delete --y")).containsExactly("--yes");
    assertThat(completedByFish(script, "lumeo volume list --output "))
        .containsExactly("csv", "json", "table", "wide", "yaml");
    assertThat(completedByFish(script, "lumeo completion f")).containsExactly("fish");
    assertThat(completedByFish(script, "lumeo volume delete vol")).isEmpty();
    assertThat(completedByFish(script, "lumeo volume list --data " + directory + "/completion."))
        .containsExactly(script.toString());
  }

  private static List<String> completedByFish(Path script, String line) {
    return ExternalTool.named("fish")
        .run("--no-config", "-c", "source $argv[1]; complete -C $argv[2]", script, line)
        .expectSuccess()
        .stdout()
        .lines()
        .map(completion -> completion.split("\t", 2)[0])
        .sorted()
        .toList();
  }
}
