package io.lumeo.cli;

import io.lumeo.storage.Address;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.TypeConversionException;

/// Parses a correct command line by its [Syntax], as picocli would. Reading annotations is a sixth
/// of a list's time, and no AOT cache holds them.
///
/// It never reports an error. What it is not sure of, it leaves to picocli: mistakes, `--help`,
/// files of arguments, clustered options, and values that begin with a hyphen.
final class QuickParser implements Callable<Integer> {
  private static final Map<Type, Function<String, Object>> CONVERTERS =
      Map.of(
          String.class, word -> word,
          Path.class, Path::of,
          Address.class, Address::parse,
          Duration.class, word -> new DurationOption().convert(word),
          int.class, Integer::valueOf,
          Integer.class, Integer::valueOf,
          long.class, Long::valueOf,
          Long.class, Long::valueOf);

  final Object command;
  final @Nullable Object[] parameters;
  final Method method;
  private final List<Syntax.Argument> arguments;

  /// What each argument that was typed has been given.
  private final IdentityHashMap<Syntax.Argument, List<Object>> typed = new IdentityHashMap<>();

  private QuickParser(Object command, Syntax syntax) throws NoSuchMethodException {
    this.command = command;
    this.method = method(command.getClass(), syntax.method());
    this.arguments = syntax.arguments();
    this.parameters = new Object[method.getParameterCount()];
  }

  /// The command, ready to be called; empty if the words are left to picocli.
  ///
  /// @param lines as [SyntaxWriter] has written them for these entries
  static Optional<QuickParser> parse(String lines, List<Entry> entries, List<String> words) {
    for (int length = Math.min(2, words.size()); length > 0; length--) {
      var command = String.join(" ", words.subList(0, length));
      var syntax = Syntax.find(lines, command);
      if (syntax.isEmpty() || command.split(" ").length != length) {
        continue;
      }
      for (var entry : entries) {
        if (entry.name().equals(syntax.get().entry())) {
          return parse(entry.command().get(), syntax.get(), words.subList(length, words.size()));
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<QuickParser> parse(Object command, Syntax syntax, List<String> words) {
    try {
      var parser = new QuickParser(command, syntax);
      return parser.take(words) && parser.complete() ? Optional.of(parser) : Optional.empty();
    } catch (IllegalArgumentException | TypeConversionException wrongValue) {
      return Optional.empty(); // picocli meets it again, and says what is wrong
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(syntax.toString(), e);
    }
  }

  /// Whether it can fill a field or a parameter of this type.
  static boolean converts(Type type) {
    var single = elementOf(type);
    return type == boolean.class
        || CONVERTERS.containsKey(single)
        || (single instanceof Class<?> known && known.isEnum());
  }

  /// Runs the command, and returns its exit code. An [Error] is wrapped, so that it is told as any
  /// failure is.
  @Override
  public Integer call() throws Exception {
    try {
      return method.invoke(command, parameters) instanceof Integer exitCode ? exitCode : 0;
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof Exception failure
          ? failure
          : new ExecutionException(e.getCause());
    }
  }

  private boolean take(List<String> words) throws ReflectiveOperationException {
    for (var rest = words.iterator(); rest.hasNext(); ) {
      var word = rest.next();
      boolean isOption = word.startsWith("-");
      int equals = isOption ? word.indexOf('=') : -1;
      var argument =
          isOption ? option(equals < 0 ? word : word.substring(0, equals)) : nextPositional();
      if (argument == null) {
        return false;
      }
      var target = new Target(argument.target());
      if (typed.containsKey(argument) && target.type() instanceof Class<?>) {
        return false;
      }
      var values = typed.computeIfAbsent(argument, _ -> new ArrayList<>());
      if (target.type() == boolean.class) {
        if (equals >= 0) {
          return false;
        }
        target.set(true);
        continue;
      }
      var value =
          !isOption || equals >= 0 ? word.substring(equals + 1) : rest.hasNext() ? rest.next() : "";
      if (value.isEmpty() || "-@\"".indexOf(value.charAt(0)) >= 0) {
        return false;
      }
      values.add(convert(value, elementOf(target.type())));
      target.set(target.type() instanceof Class<?> ? values.getFirst() : values);
    }
    return true;
  }

  /// Fills in what was not typed; false if that is required.
  private boolean complete() throws ReflectiveOperationException {
    for (var argument : arguments) {
      if (typed.containsKey(argument)) {
        continue;
      }
      if (argument.required()) {
        return false;
      }
      if (argument.defaultValue() != null) {
        var target = new Target(argument.target());
        target.set(convert(argument.defaultValue(), target.type()));
      } else if (argument.target().size() > 1 && isParameter(argument.target())) {
        mixin(Integer.parseInt(argument.target().getFirst()));
      }
    }
    var types = method.getParameterTypes();
    for (int i = 0; i < types.length; i++) {
      if (parameters[i] == null && types[i].isPrimitive()) {
        parameters[i] = Array.get(Array.newInstance(types[i], 1), 0);
      }
    }
    return true;
  }

  private Syntax.@Nullable Argument option(String name) {
    for (var argument : arguments) {
      if (argument.names().contains(name)) {
        return argument;
      }
    }
    return null;
  }

  private Syntax.@Nullable Argument nextPositional() {
    for (var argument : arguments) {
      if (argument.names().isEmpty() && !typed.containsKey(argument)) {
        return argument;
      }
    }
    return null;
  }

  private static Object convert(String word, Type type) {
    if (type instanceof Class<?> choice && choice.isEnum()) {
      for (var constant : choice.getEnumConstants()) {
        if (constant.toString().equalsIgnoreCase(word)) {
          return constant;
        }
      }
      throw new IllegalArgumentException(word);
    }
    return Objects.requireNonNull(CONVERTERS.get(type)).apply(word);
  }

  /// That of a list; any other type is its own.
  private static Type elementOf(Type type) {
    return type instanceof ParameterizedType list && list.getRawType() == List.class
        ? list.getActualTypeArguments()[0]
        : type;
  }

  private static boolean isParameter(List<String> target) {
    return Character.isDigit(target.getFirst().charAt(0));
  }

  private Object mixin(int parameter) throws ReflectiveOperationException {
    if (parameters[parameter] == null) {
      var constructor = method.getParameterTypes()[parameter].getDeclaredConstructor();
      constructor.setAccessible(true);
      parameters[parameter] = constructor.newInstance();
    }
    return Objects.requireNonNull(parameters[parameter]);
  }

  private static Method method(Class<?> type, String name) throws NoSuchMethodException {
    for (var each = type; each != null; each = each.getSuperclass()) {
      for (var method : each.getDeclaredMethods()) {
        if (method.getName().equals(name) && !method.isBridge()) {
          method.setAccessible(true);
          return method;
        }
      }
    }
    throw new NoSuchMethodException(name);
  }

  private static Field field(Class<?> type, String name) throws NoSuchFieldException {
    for (var each = type; each != null; each = each.getSuperclass()) {
      for (var field : each.getDeclaredFields()) {
        if (field.getName().equals(name)) {
          field.setAccessible(true);
          return field;
        }
      }
    }
    throw new NoSuchFieldException(name);
  }

  /// The field or the parameter that a value goes to.
  private final class Target {
    private final int parameter;
    private Object owner = command;
    private @Nullable Field field;

    Target(List<String> path) throws ReflectiveOperationException {
      parameter = isParameter(path) ? Integer.parseInt(path.getFirst()) : -1;
      if (parameter >= 0 && path.size() > 1) {
        owner = mixin(parameter);
      }
      for (var name : path.subList(parameter < 0 ? 0 : 1, path.size())) {
        owner = field == null ? owner : field.get(owner);
        field = field(owner.getClass(), name);
      }
    }

    Type type() {
      return field == null ? method.getGenericParameterTypes()[parameter] : field.getGenericType();
    }

    void set(Object value) throws IllegalAccessException {
      if (field == null) {
        parameters[parameter] = value;
      } else {
        field.set(owner, value);
      }
    }
  }
}
