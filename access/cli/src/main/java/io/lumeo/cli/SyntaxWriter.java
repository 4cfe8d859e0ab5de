package io.lumeo.cli;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Writes the [Syntax] of commands from their annotations, once for an installation.
///
/// It knows only what is plain. An option with any other attribute is left out, and so left to
/// picocli when it is typed; if it could matter without being typed, its whole command is.
public final class SyntaxWriter {
  private static final Set<String> FOR_HELP =
      Set.of(
          "description",
          "paramLabel",
          "hidden",
          "completionCandidates",
          "footer",
          "synopsisSubcommandLabel");
  private static final Set<String> OF_COMMAND = Set.of("name", "addMethodSubcommands");
  private static final Set<String> OF_OPTION = Set.of("names", "defaultValue");
  private static final Set<String> OF_POSITIONAL = Set.of("arity", "index", "defaultValue");
  private static final Set<String> ONLY_WHEN_TYPED =
      Set.of("names", "arity", "converter", "split", "fallbackValue", "mapFallbackValue");

  private final List<Syntax.Argument> arguments = new ArrayList<>();
  private int positionals;
  private boolean plain = true;

  private SyntaxWriter() {}

  /// The lines of all commands that are plain, in the order of their names.
  public static String write(List<Entry> entries) {
    var commands = new TreeMap<String, Syntax>();
    for (var entry : entries) {
      var type = entry.command().get().getClass();
      var annotation = type.getAnnotation(Command.class);
      if (annotation == null || !setsOnly(annotation, OF_COMMAND)) {
        continue;
      }
      var own = new SyntaxWriter();
      own.addFields(type, List.of());
      var methods = CommandLine.getCommandMethods(type, null);
      if (methods.isEmpty() && Callable.class.isAssignableFrom(type) && own.plain) {
        commands.put(entry.name(), new Syntax(entry.name(), "call", own.arguments));
      } else if (own.plain && own.arguments.isEmpty()) {
        methods.forEach(method -> addMethod(entry, method, commands));
      }
    }
    return commands.entrySet().stream()
        .map(each -> each.getValue().line(each.getKey()))
        .collect(Collectors.joining());
  }

  private static void addMethod(Entry group, Method method, Map<String, Syntax> commands) {
    var annotation = method.getAnnotation(Command.class);
    var writer = new SyntaxWriter();
    var parameters = method.getParameters();
    for (int i = 0; i < parameters.length; i++) {
      var each = parameters[i];
      writer.plain &= each.getAnnotations().length > 0; // or picocli takes it for a positional one
      int before = writer.arguments.size();
      writer.add(each, each.getParameterizedType(), List.of(Integer.toString(i)));
      // A mixin is made for the sake of its arguments.
      writer.plain &= !each.isAnnotationPresent(Mixin.class) || writer.arguments.size() > before;
    }
    boolean overloaded =
        Arrays.stream(method.getDeclaringClass().getDeclaredMethods())
            .anyMatch(other -> other.getName().equals(method.getName()) && !other.equals(method));
    if (writer.plain && !overloaded && setsOnly(annotation, OF_COMMAND)) {
      commands.put(
          group.name() + " " + annotation.name(),
          new Syntax(group.name(), method.getName(), writer.arguments));
    }
  }

  private void addFields(Class<?> type, List<String> path) {
    if (type.getSuperclass() != null) {
      addFields(type.getSuperclass(), path);
    }
    plain &=
        Arrays.stream(type.getDeclaredMethods())
            .flatMap(SyntaxWriter::ofPicocli)
            .allMatch(Command.class::isInstance);
    for (var field : type.getDeclaredFields()) {
      var target = Stream.concat(path.stream(), Stream.of(field.getName())).toList();
      add(field, field.getGenericType(), target);
    }
  }

  private void add(AnnotatedElement element, Type type, List<String> target) {
    for (var annotation : ofPicocli(element).toList()) {
      switch (annotation) {
        case Mixin _ -> addFields((Class<?>) type, target);
        case Option option -> addOption(option, type, target);
        case Parameters positional -> addPositional(positional, type, target);
        default -> plain = false;
      }
    }
  }

  private void addOption(Option option, Type type, List<String> target) {
    var defaultValue = defaultOf(option.defaultValue());
    if (setsOnly(option, OF_OPTION) && QuickParser.converts(type)) {
      plain &= defaultValue == null || (type != boolean.class && type instanceof Class<?>);
      arguments.add(new Syntax.Argument(List.of(option.names()), target, false, defaultValue));
    } else {
      plain &= setsOnly(option, ONLY_WHEN_TYPED);
    }
  }

  private void addPositional(Parameters positional, Type type, List<String> target) {
    var defaultValue = defaultOf(positional.defaultValue());
    plain &=
        setsOnly(positional, OF_POSITIONAL)
            && QuickParser.converts(type)
            && type instanceof Class<?>
            && List.of("", "0..1").contains(positional.arity())
            && List.of("", Integer.toString(positionals)).contains(positional.index());
    boolean required = positional.arity().isEmpty() && defaultValue == null;
    arguments.add(new Syntax.Argument(List.of(), target, required, defaultValue));
    positionals++;
  }

  private @Nullable String defaultOf(String said) {
    plain &= said.chars().noneMatch(c -> c == '$' || c < ' '); // a variable, or a separator
    return said.equals("__no_default_value__") ? null : said;
  }

  private static Stream<Annotation> ofPicocli(AnnotatedElement element) {
    return Arrays.stream(element.getAnnotations())
        .filter(each -> CommandLine.class.equals(each.annotationType().getEnclosingClass()));
  }

  /// Whether all attributes but `known` ones, and those for the help, have their defaults.
  private static boolean setsOnly(Annotation annotation, Set<String> known) {
    try {
      for (var attribute : annotation.annotationType().getDeclaredMethods()) {
        if (!known.contains(attribute.getName())
            && !FOR_HELP.contains(attribute.getName())
            && !Objects.deepEquals(attribute.invoke(annotation), attribute.getDefaultValue())) {
          return false;
        }
      }
      return true;
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(annotation.toString(), e);
    }
  }
}
