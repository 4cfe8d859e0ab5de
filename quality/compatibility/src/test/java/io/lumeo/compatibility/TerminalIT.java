package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the commands with and without a terminal, which `script` emulates.
@Tag("cli")
@Tag("service")
class TerminalIT {
  @TempDir Path scratch;

  private Path pool;

  @BeforeEach
  void makeAPool() {
    pool = scratch.resolve("pool");
    lumeo("pool", "create", "--data-size", "1G").expectSuccess();
    lumeo("volume", "create", "v", "1G").expectSuccess();
  }

  private Stream<String> words(String... command) {
    return Stream.of(
            LumeoUpProcess.command().stream(),
            Stream.of(command),
            Stream.of("--dir", pool.toString()))
        .flatMap(words -> words);
  }

  private ExternalTool.Result lumeo(String... command) {
    return ExternalTool.of(words(command).toList()).run();
  }

  /// Runs a command on a terminal without input. Both stdout and stderr go to the terminal.
  private ExternalTool.Result onATerminal(String... command) {
    return typed(quoted(words(command)));
  }

  private static String quoted(Stream<String> words) {
    return words
        .map(word -> "'" + word.replace("'", "'\\''") + "'")
        .collect(Collectors.joining(" "));
  }

  private static ExternalTool.Result typed(String line) {
    return ExternalTool.named("script").run("--quiet", "--return", "--command", line, "/dev/null");
  }

  @Test
  void longWorkShowsABarOnATerminalThatIsGoneInTheEnd() {
    var output = onATerminal("pool", "check").expectSuccess().stdout();
    assertThat(output)
        .containsPattern("\\rchecking \\[[# ]{30}\\] {1,3}\\d{1,3} %")
        .containsPattern("\\r\\u001b\\[K[^\\r]*clean: 1 device, ")
        .doesNotContainPattern("clean: (?s).*checking");
  }

  @Test
  void aDumpIntoAFileShowsItsBarOnTheTerminal() {
    var file = scratch.resolve("metadata.xml");
    var line = quoted(words("pool", "dump")) + " > " + quoted(Stream.of(file.toString()));
    assertThat(typed(line).expectSuccess().stdout()).contains("\rdumping [").endsWith("\u001b[K");
    assertThat(file).content().startsWith("<superblock ").endsWith("</superblock>\n");
    assertThat(onATerminal("pool", "dump").expectSuccess().stdout()).doesNotContain("dumping");
  }

  @Test
  void noProgressBarWithoutTerminalOrWithJsonOutput() {
    var outcome = lumeo("pool", "check").expectSuccess();
    assertThat(outcome.stderr()).isEmpty();
    assertThat(outcome.stdout()).startsWith("clean: 1 device, ").hasLineCount(1);
    assertThat(onATerminal("pool", "check", "--output", "json").expectSuccess().stdout())
        .doesNotContain("checking");
  }

  @Test
  void destructiveCommandsPromptOnTerminal() {
    assertThat(onATerminal("volume", "delete", "v", "--now").expectExit(1).stdout())
        .contains("pool/v will be permanently deleted. Continue? [y/N] ")
        .contains("lumeo: nothing was changed");
    assertThat(lumeo("volume", "delete", "v", "--now").expectExit(2).stderr())
        .contains("use --yes to proceed");
  }
}
