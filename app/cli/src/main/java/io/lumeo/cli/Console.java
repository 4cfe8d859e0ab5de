package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.UrlCredentials;
import io.lumeo.service.Declined;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// A command's output streams and prompts.
///
/// @param bytes where `out` leads, for large ASCII documents; unlike `out` it throws when a write
///   fails
/// @param terminal whether a person sits there; asked only when it matters, for it takes time to
///   find out
/// @param command how the user called the program, for commands that can be copied
public record Console(
    BufferedReader in,
    PrintWriter out,
    OutputStream bytes,
    PrintWriter err,
    BooleanSupplier terminal,
    String command) {

  /// A console of writers alone.
  public Console(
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
          throw new IOException("the output could not be written");
        }
      }
    };
  }

  /// The console of the process.
  public static Console system() {
    return new Console(
        new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset())),
        new PrintWriter(System.out, false, System.out.charset()),
        new FileOutputStream(FileDescriptor.out),
        new PrintWriter(System.err, true, System.err.charset()),
        Console::isTerminal,
        System.getProperty("lumeo.command", "lumeo"));
  }

  @SuppressWarnings("SystemConsoleNull") // NullAway still holds it for nullable.
  private static boolean isTerminal() {
    var console = System.console();
    return console != null && console.isTerminal();
  }

  /// Asks whether to go on, unless that was said already.
  ///
  /// @param consented whether `--yes` was given
  /// @param loss what is lost, as the beginning of a sentence
  /// @throws StorageException.InvalidArgument if there is nobody to ask
  /// @throws Declined if the answer is not yes
  public void requireConsent(boolean consented, String loss) throws IOException {
    if (consented) {
      return;
    }
    if (!interactive()) {
      throw new StorageException.InvalidArgument(
          loss + "; nobody is there to be asked: say --yes to do it");
    }
    if (!confirm(loss + ". Go on?")) {
      throw new Declined();
    }
  }

  /// Tells of a failure or a warning: on one line, and without the credentials of URLs.
  public void warn(String message) {
    out.flush();
    err.println("lumeo: " + Printer.oneLine(UrlCredentials.masked(message)));
    err.flush();
  }

  /// Prints a text as it is, at once.
  public void print(String text) {
    out.print(text);
    out.flush();
  }

  /// Whether a person sits there.
  public boolean interactive() {
    return terminal.getAsBoolean();
  }

  /// Asks; only yes is yes.
  boolean confirm(String question) throws IOException {
    err.print(Printer.oneLine(question) + " [y/N] ");
    err.flush();
    @Nullable String answer = in.readLine();
    return answer != null && answer.strip().matches("(?i)y(es)?");
  }
}
