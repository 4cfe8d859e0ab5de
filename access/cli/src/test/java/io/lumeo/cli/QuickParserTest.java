package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.MethodParam;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Picocli is the oracle: what the quick parser takes, both must read alike.
class QuickParserTest {
  private static final List<String> ODD =
      List.of("", "-", "--", "-h", "@f", "-1", "\"q\"", "a=b", "a b", "a\tb", "7", "JSON", "list");

  @TempDir static Path folder;
  private static CommandTree tree;
  private static String lines;

  @BeforeAll
  static void write() {
    tree = new CommandTree(folder);
    lines = SyntaxWriter.write(tree.entries);
  }

  @Test
  void everyListIsTakenWithEachOfItsOptions() {
    var lists =
        tree.commands()
            .map(CommandLine::getCommandSpec)
            .filter(spec ->
                spec.name()
                    .matches(
                        "changes|diff|doctor|explain|extents|forecast|history|list|next|nodes|report|rules|show|status|usage"))
            .filter(spec -> !name(spec).getFirst().equals("lvm"))
            .toList();
    var left = new ArrayList<List<String>>();
    for (var spec : lists) {
      eachOption(spec).filter(words -> quick(words) == null).forEach(left::add);
    }

    assertThat(lists).hasSizeGreaterThan(25);
    assertThat(left).isEmpty();
  }

  @Test
  void whatItTakesPicocliReadsAlike() throws IllegalAccessException {
    var random = new Random(18);
    int taken = 0;
    for (var command : tree.commands().toList()) {
      var spec = command.getCommandSpec();
      var odd = Stream.generate(() -> atRandom(spec, random)).limit(20);
      for (var words : Stream.concat(eachOption(spec), odd).toList()) {
        var quick = quick(words);
        if (quick != null) {
          assertThat(values(quick)).as("%s", words).isEqualTo(byPicocli(words));
          taken++;
        }
      }
    }
    assertThat(taken).isGreaterThan(1_000);
  }

  @Command(name = "g", addMethodSubcommands = false)
  static final class Group {
    @Command(name = "ends")
    int ends(@Parameters int code, @Option(names = "--fail") boolean fail) throws IOException {
      if (fail) {
        throw new IOException("as asked");
      }
      return code;
    }

    @Command(name = "needs")
    void needs(@Option(names = "--it", required = true) String it) {}

    @Command(name = "asks")
    void asks(@Option(names = "--it", defaultValue = "${env:HOME}") String it) {}
  }

  @Test
  void aCommandEndsAsItsMethodDoesAndWhatIsNotPlainIsNotWritten() throws Exception {
    var entries = List.of(new Entry("g", "", Group::new));
    var own = SyntaxWriter.write(entries);

    assertThat(own).contains("g ends").doesNotContain("needs", "asks");
    assertThat(QuickParser.parse(own, entries, List.of("g", "ends", "7")).orElseThrow().call())
        .isEqualTo(7);
    var failing = QuickParser.parse(own, entries, List.of("g", "ends", "--fail", "7"));
    assertThatThrownBy(failing.orElseThrow()::call).isInstanceOf(IOException.class);
    assertThat(QuickParser.parse(own, entries, List.of("g ends", "7"))).isEmpty();
  }

  private static @Nullable QuickParser quick(List<String> words) {
    return QuickParser.parse(lines, tree.entries, words).orElse(null);
  }

  private static List<String> name(CommandSpec spec) {
    return Stream.of(spec.qualifiedName(" ").split(" ")).skip(1).toList();
  }

  /// With what is required, with all positional parameters, and with each option.
  private static Stream<List<String>> eachOption(CommandSpec spec) {
    var least = new ArrayList<>(name(spec));
    var most = new ArrayList<>(least);
    spec.positionalParameters().forEach(each -> (each.required() ? least : most).add(value(each)));
    most.addAll(name(spec).size(), least.subList(name(spec).size(), least.size()));
    var options =
        spec.options().stream()
            .filter(each -> !each.usageHelp() && !each.inherited() && each.converters().length == 0)
            .map(each ->
                Stream.concat(
                        least.stream(),
                        Stream.of(each.shortestName(), value(each)).limit(1L + each.arity().min()))
                    .toList());
    return Stream.concat(Stream.of(least, most), options);
  }

  private static List<String> atRandom(CommandSpec spec, Random random) {
    var words = new ArrayList<>(name(spec));
    for (int left = random.nextInt(1, 5); left > 0; left--) {
      var option = spec.options().get(random.nextInt(spec.options().size()));
      var value = random.nextBoolean() ? value(option) : ODD.get(random.nextInt(ODD.size()));
      switch (random.nextInt(4)) {
        case 0 -> words.add(value);
        case 1 -> words.add(option.longestName() + "=" + value);
        case 2 -> words.add(option.longestName());
        default -> words.addAll(List.of(option.longestName(), value));
      }
    }
    return words;
  }

  private static String value(ArgSpec argument) {
    var type = argument.auxiliaryTypes()[0];
    if (type.isEnum()) {
      return type.getEnumConstants()[type.getEnumConstants().length - 1].toString();
    }
    return type == Duration.class ? "90m" : Integer.toString(argument.paramLabel().length());
  }

  private static List<@Nullable Object> values(QuickParser parsed) throws IllegalAccessException {
    var values = new ArrayList<@Nullable Object>();
    addFields(parsed.command, values);
    var parameters = parsed.method.getParameters();
    for (int i = 0; i < parameters.length; i++) {
      var value = parsed.parameters[i];
      if (value != null && parameters[i].isAnnotationPresent(Mixin.class)) {
        addFields(value, values);
      } else {
        values.add(value);
      }
    }
    values.add(parsed.method.getName());
    return values;
  }

  private static List<@Nullable Object> byPicocli(List<String> words)
      throws IllegalAccessException {
    var typed = words.toArray(String[]::new);
    var parsed = Lumeo.commandLine(tree.console, tree.entries, typed).parseArgs(typed);
    assertThat(CommandLine.executeHelpRequest(parsed)).isNull();
    var spec = parsed.asCommandLineList().getLast().getCommandSpec();
    var values = new ArrayList<@Nullable Object>();
    if (!(spec.userObject() instanceof Method method)) {
      addFields(spec.userObject(), values);
      values.add("call");
      return values;
    }
    addFields(spec.parent().userObject(), values);
    for (var parameter : method.getParameters()) {
      var mixin = spec.mixins().get(parameter.getName());
      if (mixin != null) {
        addFields(mixin.userObject(), values);
      }
      for (var argument : spec.args()) {
        if (argument.userObject() instanceof MethodParam each
            && each.getName().equals(parameter.getName())) {
          values.add(argument.getValue());
        }
      }
    }
    values.add(method.getName());
    return values;
  }

  private static void addFields(Object owner, List<@Nullable Object> values)
      throws IllegalAccessException {
    for (Class<?> type = owner.getClass(); type != Object.class; type = type.getSuperclass()) {
      for (var field : type.getDeclaredFields()) {
        field.setAccessible(true);
        if (field.isAnnotationPresent(Mixin.class)) {
          addFields(field.get(owner), values);
        } else if (field.isAnnotationPresent(Option.class)
            || field.isAnnotationPresent(Parameters.class)) {
          values.add(field.get(owner));
        }
      }
    }
  }
}
