package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.json.Json;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ResultPrinterTest {
  /// Terminal sequences that clear the screen, in the 7-bit (ESC) and 8-bit forms.
  private static final String CLEAR = "\u001b[2J";

  private static final String CLEAR_IN_EIGHT_BITS = "\u009b2J";

  @Test
  void nothingIsPrintedThatATerminalWouldObey() {
    assertThat(ResultPrinter.sanitize("a" + CLEAR + CLEAR_IN_EIGHT_BITS + "\u202eb\nc"))
        .isEqualTo("a?[2J?2J?b\nc");
    assertThat(ResultPrinter.oneLine("a" + CLEAR + "\nb")).isEqualTo("a?[2J?b");
  }

  @Test
  void errorsContainNoTerminalControlCharacters(@TempDir Path directory) {
    var strange = directory.resolve("x" + CLEAR);
    var outcome =
        CommandLineFixture.run(null, new String[] {"pool", "list", "--dir", "" + strange});
    assertThat(outcome.err()).contains("x?[2J").doesNotContain("\u001b");
    assertThat(outcome.exitCode()).isEqualTo(ExitCode.NOT_FOUND.code());
  }

  /// A login attempt with an untrusted user name.
  public record Attempt(String name, List<String> groups) {}

  private static final String HOSTILE =
      "eve\n7  root  done\r" + CLEAR + CLEAR_IN_EIGHT_BITS + "\u007f\u202e\u2028";

  @ParameterizedTest
  @EnumSource(OutputFormat.class)
  void noFormatPrintsTerminalControlCharacters(OutputFormat format) {
    assertThat(printed(format, HOSTILE)).doesNotContainPattern("[\\p{Cc}\\p{Cf}\\p{Zl}&&[^\n]]");
  }

  /// CSV has line breaks within quotes, as its RFC says.
  @ParameterizedTest
  @EnumSource(value = OutputFormat.class, mode = EnumSource.Mode.EXCLUDE, names = "CSV")
  void noValueForgesALine(OutputFormat format) {
    assertThat(printed(format, HOSTILE).lines())
        .hasSameSizeAs(printed(format, "eve").lines().toList());
  }

  @Test
  void tableWidthFitsDisplayedTextAndRepeatedCellsAreSanitized() {
    var text = new StringWriter();
    var at = Instant.parse("2026-01-02T03:04:00Z");
    new ResultPrinter(new PrintWriter(text), OutputFormat.TABLE)
        .table(
            List.of("a\r\nb\tcd", "a\r\nb\tcd", "", "x", "x"),
            List.<ResultPrinter.Column<String>>of(
                ResultPrinter.Column.text("NAME", name -> name),
                ResultPrinter.Column.number("SIZE", String::length),
                ResultPrinter.Column.text("AT", name -> name.equals("x") ? at : null)));

    assertThat(text.toString().lines())
        .containsExactly(
            "NAME    SIZE  AT",
            "a?b?cd     7  -",
            "a?b?cd     7  -",
            "-          0  -",
            "x          1  2026-01-02T03:04:00Z",
            "x          1  2026-01-02T03:04:00Z");
  }

  @Test
  void jsonPreservesOriginalValues() throws IOException {
    var text = new StringWriter();
    new ResultPrinter(new PrintWriter(text), OutputFormat.JSON)
        .show(new Attempt(HOSTILE, List.of()));
    var tree = (Map<?, ?>) Json.read(text.toString().getBytes(StandardCharsets.UTF_8));
    assertThat(tree.get("name")).isEqualTo(HOSTILE);
  }

  @Test
  void neitherAFailureNorItsTraceRepeatsAPassword() {
    var words = new String[] {"pool", "status", "--debug", "https://ann:hunter2@db" + CLEAR};
    assertThat(CommandLineFixture.run(null, words).err())
        .contains("https://ann:***@db", "\tat ")
        .doesNotContain("hunter2", CLEAR);
  }

  private static String printed(OutputFormat format, String name) {
    var text = new StringWriter();
    var printer = new ResultPrinter(new PrintWriter(text), format);
    var attempt = new Attempt(name, List.of(name));
    printer.list(List.of(attempt), List.of(ResultPrinter.Column.text("NAME", Attempt::name)));
    printer.show(attempt);
    printer.line(name);
    return text.toString();
  }
}
