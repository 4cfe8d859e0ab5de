package io.lumeo.storage;

import org.jspecify.annotations.Nullable;

/// One step that a finding or an alert recommends. A command that changes something is made from a
/// [Change] that was planned, by an [Advisor].
///
/// @param text a command as it is typed; for [Kind#MANUAL] a sentence, which may end in one
/// @param change what the command does; null unless it is of [Kind#CHANGE]
public record Advice(Kind kind, String text, @Nullable Change change) {
  private static final String LOOKS = " # only looks";

  public enum Kind {
    /// A command whose change the planner has accepted.
    CHANGE,
    /// A command that changes nothing.
    LOOK,
    /// Something that a person has to decide or do, such as to replace a disk.
    MANUAL
  }

  public Advice {
    if ((kind == Kind.CHANGE) != (change != null)) {
      throw new IllegalArgumentException(
          "advice of kind %s with change %s".formatted(kind, change));
    }
  }

  /// A command that changes nothing.
  public static Advice look(String command) {
    return new Advice(Kind.LOOK, command, null);
  }

  /// A sentence, with its capital and its full stop.
  public static Advice manual(String sentence) {
    return new Advice(Kind.MANUAL, sentence, null);
  }

  /// The sentence, or the command that only looks, which is shown as this [#line].
  public static Advice ofLine(String line) {
    return line.endsWith(LOOKS)
        ? look(line.substring(0, line.length() - LOOKS.length()))
        : manual(line);
  }

  /// As it is shown. The mark of a command that only looks is a comment to a shell.
  public String line() {
    return kind == Kind.LOOK ? text + LOOKS : text;
  }
}
