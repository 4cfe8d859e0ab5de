package io.lumeo.cli;

import java.util.function.Supplier;

/// A command's name, summary and factory.
///
/// Commands are created lazily, because reading the annotations of all of them takes longer than
/// most of them run.
///
/// @param name one or two levels, such as `snapshot hold`
/// @param command creates the annotated picocli object, or a `CommandSpec`
public record SubcommandDefinition(String name, String description, Supplier<Object> command) {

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
