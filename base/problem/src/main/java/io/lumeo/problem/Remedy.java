package io.lumeo.problem;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.ServiceLoader;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/// One step towards fixing a [Problem]: a typed action, an instruction, or both. Immutable.
///
/// @param arguments the action's arguments by name
/// @param options the options that select the action's system and configuration
/// @param instruction English text in which [#COMMAND] stands for the action's command line
public record Remedy(
    Kind kind,
    RemedyAction action,
    SortedMap<String, String> arguments,
    List<String> options,
    String instruction) {
  /// The placeholder for the command line in an instruction.
  public static final String COMMAND = "{command}";

  public enum Kind {
    /// A change that the planner has accepted. A program may apply it.
    CHANGE,
    /// An action that changes nothing.
    READ_ONLY,
    /// A step that the operator must decide on or perform, such as replacing a disk.
    MANUAL
  }

  public Remedy {
    arguments = Collections.unmodifiableSortedMap(new TreeMap<>(arguments));
    options = List.copyOf(options);
    if (kind == Kind.CHANGE && action == RemedyAction.RUN_PROGRAM) {
      throw new IllegalArgumentException("a third-party command is not a planned change");
    }
  }

  /// An instruction without an action.
  public static Remedy manual(String instruction) {
    return RemedyAction.NONE.of().withInstruction(instruction);
  }

  /// A third-party command line that changes nothing.
  public static Remedy inspect(String command) {
    return RemedyAction.RUN_PROGRAM.of(command).readOnly();
  }

  /// A message followed by the text of each remedy, separated by semicolons.
  public static String appendTo(String message, List<Remedy> remedies) {
    var line = new StringBuilder(message);
    remedies.forEach(remedy -> line.append("; ").append(remedy.text()));
    return line.toString();
  }

  /// The value of an argument; empty if it is unset.
  public String argument(String name) {
    return arguments.getOrDefault(name, "");
  }

  /// The action's command line; empty if there is no action.
  public String command() {
    return action.isBuiltIn() ? FormatterHolder.FORMATTER.format(this) : argument("command");
  }

  /// The instruction with its command line.
  public String text() {
    return instruction.replace(COMMAND, command());
  }

  /// The [#text] as a message, whose template is the instruction with `%s` for the command line.
  public Message message() {
    return new Message(
        text(), instruction.replace(COMMAND, "%s"), List.of(Message.verbatim(command())));
  }

  /// The [#text], with a shell comment if the command changes nothing.
  public String line() {
    return kind == Kind.READ_ONLY ? text() + " # read-only" : text();
  }

  /// Whether the instruction ends with the command, which can then be shown on a line of its own.
  public boolean endsWithCommand() {
    return instruction.endsWith(COMMAND);
  }

  /// A copy of kind [Kind#READ_ONLY].
  public Remedy readOnly() {
    return withKind(Kind.READ_ONLY);
  }

  public Remedy withKind(Kind other) {
    return new Remedy(other, action, arguments, options, instruction);
  }

  public Remedy withInstruction(String other) {
    return new Remedy(kind, action, arguments, options, other);
  }

  /// A copy with these options. Only built-in actions take options.
  public Remedy withOptions(List<String> others) {
    return action.isBuiltIn() ? new Remedy(kind, action, arguments, others, instruction) : this;
  }

  /// A copy with these options, unless it has its own.
  public Remedy withDefaultOptions(List<String> defaults) {
    return options.isEmpty() ? withOptions(defaults) : this;
  }

  public Remedy withArgument(String name, Object value) {
    var all = new TreeMap<>(arguments);
    all.put(name, value.toString());
    return new Remedy(kind, action, all, options, instruction);
  }

  /// A copy in which `mapper` has replaced the value of each argument.
  public Remedy mapArguments(UnaryOperator<String> mapper) {
    var all = new TreeMap<>(arguments);
    all.replaceAll((_, value) -> mapper.apply(value));
    return new Remedy(kind, action, all, options, instruction);
  }

  /// Loads the formatter on first use.
  private static final class FormatterHolder {
    static final RemedyCommandFormatter FORMATTER =
        ServiceLoader.load(RemedyCommandFormatter.class, Remedy.class.getClassLoader())
            .findFirst()
            .orElse(FormatterHolder::describe);

    /// For a program without the CLI module: `extend-pool-data vg0/thin 20G`.
    private static String describe(Remedy remedy) {
      var parts = new ArrayList<String>();
      parts.add(remedy.action().name().toLowerCase(Locale.ROOT).replace('_', '-'));
      remedy.action().parameters().forEach(name -> parts.add(remedy.argument(name)));
      parts.addAll(remedy.options());
      parts.removeIf(String::isEmpty);
      return String.join(" ", parts);
    }
  }
}
