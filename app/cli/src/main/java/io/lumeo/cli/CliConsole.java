package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.UrlCredentialMasker;
import io.lumeo.service.ConfirmationDeclinedException;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// A command's output streams and prompts.
///
/// @param bytes the stream below `out`, for large documents; unlike `out`, it throws when a write
///   fails
/// @param terminal whether the console is a terminal; lazy, because the check is slow
/// @param command the name by which the program was invoked, for suggested commands
public record CliConsole(
    BufferedReader in,
    PrintWriter out,
    OutputStream bytes,
    PrintWriter err,
    BooleanSupplier terminal,
    String command) {

  /// Creates a console from writers only.
  public CliConsole(
      BufferedReader in,
      PrintWriter out,
      PrintWriter err,
      BooleanSupplier terminal,
      String command) {
    this(in, out, asciiTo(out), err, terminal, command);
  }

  private static OutputStream asciiTo(PrintWriter out) {
    return new OutputStream() {
      @Override
      public void write(int character) {
        out.write(character);
      }

      @Override
      public void flush() throws IOException {
        if (out.checkError()) {
          throw new IOException("cannot write the output");
        }
      }
    };
  }

  /// The console of the process.
  public static CliConsole system() {
    return new CliConsole(
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)),
        new PrintWriter(System.out, false, StandardCharsets.UTF_8),
        new FileOutputStream(FileDescriptor.out),
        new PrintWriter(System.err, true, StandardCharsets.UTF_8),
        CliConsole::isTerminal,
        System.getProperty("lumeo.command", "lumeo"));
  }

  @SuppressWarnings("SystemConsoleNull") // NullAway still treats it as nullable.
  private static boolean isTerminal() {
    var console = System.console();
    return console != null && console.isTerminal();
  }

  /// Asks the user to confirm a destructive operation.
  ///
  /// @param confirmed whether `--yes` was given
  /// @param loss the consequence, as a clause
  /// @throws StorageException.InvalidArgument if the console is not interactive
  /// @throws ConfirmationDeclinedException if the answer is not yes
  public void requireConfirmation(boolean confirmed, String loss) throws IOException {
    if (confirmed) {
      return;
    }
    if (!interactive()) {
      throw new StorageException.InvalidArgument(
          "confirmation required: " + loss + "; use --yes to proceed");
    }
    if (!confirm(loss + ". Continue?")) {
      throw new ConfirmationDeclinedException();
    }
  }

  /// Asks twice for a password, without showing it; empty if the process has no terminal.
  ///
  /// @throws StorageException.InvalidArgument if the answers differ or are blank
  public Optional<String> askPassword(String prompt) throws StorageException {
    if (!interactive() || !isTerminal()) {
      return Optional.empty();
    }
    var console = Objects.requireNonNull(System.console());
    var first = console.readPassword("%s: ", prompt);
    if (first == null
        || String.valueOf(first).isBlank()
        || !Arrays.equals(first, console.readPassword("The same again: "))) {
      throw new StorageException.InvalidArgument("the passwords are empty or differ");
    }
    return Optional.of(String.valueOf(first));
  }

  /// Prints an error or a warning on one line, with URL credentials masked.
  public void warn(String message) {
    out.flush();
    err.println("lumeo: " + ResultPrinter.oneLine(UrlCredentialMasker.mask(message)));
    err.flush();
  }

  /// Prints and flushes text unchanged.
  public void print(String text) {
    out.print(text);
    out.flush();
  }

  /// Whether the console is a terminal.
  public boolean interactive() {
    return terminal.getAsBoolean();
  }

  /// Prompts the user. The default answer is no.
  boolean confirm(String question) throws IOException {
    err.print(ResultPrinter.oneLine(question) + " [y/N] ");
    err.flush();
    @Nullable String answer = in.readLine();
    return answer != null && answer.strip().matches("(?i)y(es)?");
  }
}
