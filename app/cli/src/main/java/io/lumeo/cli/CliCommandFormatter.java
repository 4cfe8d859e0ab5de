package io.lumeo.cli;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyCommandFormatter;
import io.lumeo.storage.naming.StorageAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Formats remedies as command lines that work in the user's shell. Every command that Lumeo
/// suggests comes from here. Stateless.
///
/// A remedy may carry more options than its command accepts, so that callers need not know the
/// command: the formatter drops them, or turns them into arguments.
public final class CliCommandFormatter implements RemedyCommandFormatter {
  /// An argument with its option or property, if any, and its placeholder, if it is required.
  private static final Pattern ARGUMENT =
      Pattern.compile("((?: --?[\\w-]+)? | [\\w-]+=)\\{(\\w+)(?:\\|([A-Z=]+))?}");

  /// The options that name a system. A command takes only one of them.
  private static final Set<String> SYSTEM_OPTIONS =
      Set.of("--dir", "--system", "--meta", "--data", "--catalog");

  private final ProgramInvocation invocation;

  /// Called by [java.util.ServiceLoader].
  public CliCommandFormatter() {
    this(ProgramInvocation.current());
  }

  CliCommandFormatter(ProgramInvocation invocation) {
    this.invocation = invocation;
  }

  @Override
  public String format(Remedy remedy) {
    var syntax = CommandSyntax.of(remedy.action());
    var given =
        remedy.withOptions(invocation.withLostVariables(remedy.options(), syntax.needsRoot()));
    var arguments = arguments(syntax, withSelectorArguments(syntax, given));
    return Stream.of(
            invocation.program(syntax.needsRoot()).stream().map(HumanFormat::shellQuote),
            Stream.of(arguments),
            acceptedOptions(syntax, given).stream().map(HumanFormat::shellQuote))
        .flatMap(part -> part)
        .collect(Collectors.joining(" "));
  }

  private static String arguments(CommandSyntax syntax, Remedy remedy) {
    return ARGUMENT
        .matcher(syntax.template())
        .replaceAll(match -> {
          var value = remedy.argument(match.group(2));
          var word = value.isEmpty() ? match.group(3) : HumanFormat.shellQuote(value);
          return word == null ? "" : Matcher.quoteReplacement(match.group(1) + word);
        });
  }

  /// Moves the system into an argument, if the command has no option for it.
  private static Remedy withSelectorArguments(CommandSyntax syntax, Remedy remedy) {
    if (syntax.selectors() == CommandSyntax.Selectors.DIRECTORY
        && remedy.argument("directory").isEmpty()) {
      return remedy.withArgument("directory", value(remedy, "--dir"));
    }
    var system = value(remedy, "--system");
    var name = remedy.argument("name");
    return system.isEmpty() || syntax.selectors().accepts("--system") || !name.matches("[^/:][^:]*")
        ? remedy
        : remedy.withArgument("name", new StorageAddress(system, name));
  }

  private static String value(Remedy remedy, String option) {
    int index = remedy.options().indexOf(option);
    return index < 0 ? "" : remedy.options().get(index + 1);
  }

  private static List<String> acceptedOptions(CommandSyntax syntax, Remedy remedy) {
    var own = ownOptions(syntax, remedy);
    boolean namesSystem = own.contains("--dir") || own.contains("--system");
    var accepted = new ArrayList<String>();
    for (var rest = remedy.options().iterator(); rest.hasNext(); ) {
      var option = rest.next();
      if (!CommandSyntax.Selectors.isSelector(option)) {
        accepted.add(option);
        continue;
      }
      var withValue = option.equals("--sudo") ? List.of(option) : List.of(option, rest.next());
      if (syntax.selectors().accepts(option)
          && !own.contains(option)
          && !(namesSystem && SYSTEM_OPTIONS.contains(option))) {
        accepted.addAll(withValue);
      }
    }
    return accepted;
  }

  /// The options that the remedy's arguments put on the command line.
  private static Set<String> ownOptions(CommandSyntax syntax, Remedy remedy) {
    return ARGUMENT
        .matcher(syntax.template())
        .results()
        .filter(match -> !remedy.argument(match.group(2)).isEmpty())
        .map(match -> match.group(1).strip())
        .collect(Collectors.toSet());
  }
}
