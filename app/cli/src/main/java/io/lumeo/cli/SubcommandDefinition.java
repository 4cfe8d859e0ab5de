package io.lumeo.cli;

import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine.ParseResult;

/// A command's name, summary and factory.
///
/// Commands are created lazily, because reading the annotations of all of them takes longer than
/// most of them run.
///
/// @param name one or two levels, such as `snapshot hold`
/// @param command creates the annotated picocli object, or a `CommandSpec`
/// @param rewriter of a top-level command; also applies to its subcommands
public record SubcommandDefinition(
    String name, String description, Supplier<Object> command, Rewriter rewriter) {
  /// A command that runs with the arguments as they were typed.
  public SubcommandDefinition(String name, String description, Supplier<Object> command) {
    this(name, description, command, ParseResult::originalArgs);
  }

  /// Changes a command line between its parsing and its execution.
  @FunctionalInterface
  public interface Rewriter {
    /// Returns the arguments to run with. It must not change its own result again.
    List<String> rewrite(ParseResult parsed) throws IOException;
  }

  /// The same command, whose arguments `other` changes.
  public SubcommandDefinition withRewriter(Rewriter other) {
    return new SubcommandDefinition(name, description, command, other);
  }

  /// The top-level command.
  String parent() {
    var space = name.indexOf(' ');
    return space < 0 ? name : name.substring(0, space);
  }

  /// The last part of the name.
  String simpleName() {
    return name.substring(name.indexOf(' ') + 1);
  }
}
