package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.common.BuildVersion;
import io.lumeo.common.text.SpellingSuggester;
import io.lumeo.common.text.UndecodableTextException;
import io.lumeo.common.text.UrlCredentialMasker;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ConfirmationDeclinedException;
import io.lumeo.service.SizeChange;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.UnmatchedArgumentException;

/// The root command `lumeo`, and its error reporting.
@Command(
    name = "lumeo",
    description = "Manage thin volumes, snapshots and backups on pools, LVM, Ceph and LumeoFS.",
    versionProvider = LumeoCommand.VersionProvider.class,
    synopsisSubcommandLabel = "COMMAND",
    footer = {"", "Run 'lumeo help all' for the other commands, 'lumeo help COMMAND' for options."})
public final class LumeoCommand {
  private static final int USAGE_WIDTH = 100;
  private static final String COMPLETION = "completion";
  private static final String DEBUG = "--debug";
  private static final Pattern CHOICES =
      Pattern.compile("expected one of \\[(.*?)] \\(case-insensitive\\) but was '(.*)'");

  @Option(
      names = {"-V", "--version"},
      versionHelp = true,
      description = "Print the version.")
  boolean version;

  @Option(names = DEBUG, scope = ScopeType.INHERIT, description = "Print stack traces on errors.")
  boolean debug;

  static final class VersionProvider implements IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {"lumeo " + BuildVersion.current()};
    }
  }

  private final CliConsole console;

  LumeoCommand(CliConsole console) {
    this.console = console;
  }

  /// Expands [aliases][CommandAliases], and turns `help volume create` into `volume create --help`.
  public static String[] expandArguments(String... typed) {
    if (typed.length > 0 && typed[0].equals(DEBUG)) {
      var rest = expandArguments(Arrays.copyOfRange(typed, 1, typed.length));
      return Stream.concat(Stream.of(DEBUG), Arrays.stream(rest)).toArray(String[]::new);
    }
    if (typed.length > 0 && typed[0].equals("help") && !isHelpTopic(typed)) {
      var asked = Arrays.copyOfRange(typed, 1, typed.length);
      return Stream.concat(Arrays.stream(expandArguments(asked)), Stream.of("--help"))
          .toArray(String[]::new);
    }
    return CommandAliases.expand(List.of(typed)).toArray(String[]::new);
  }

  private static boolean isHelpTopic(String... typed) {
    return typed.length > 1
        && Set.of(HelpCommand.ALL, HelpCommand.EXIT_CODES, "--help", "-h").contains(typed[1]);
  }

  /// Runs a command line and returns its exit code.
  ///
  /// @param entries all commands except `completion` and `help`
  public static int run(
      CliConsole console, List<SubcommandDefinition> entries, String... arguments) {
    return commandLine(console, entries, arguments).execute(arguments);
  }

  /// Builds the parser. Only the command that `arguments` name is instantiated.
  ///
  /// @param more all commands except `completion` and `help`
  public static CommandLine commandLine(
      CliConsole console, List<SubcommandDefinition> more, String... arguments) {
    var lumeo = new LumeoCommand(console);
    var line = new CommandLine(lumeo);
    var entries = Stream.concat(more.stream(), builtIn(console, line)).toList();
    var called = called(entries, arguments);
    // If the first argument is a command, the other commands are never listed or suggested.
    boolean alone =
        !List.of("", COMPLETION, HelpCommand.NAME).contains(called) && called.equals(arguments[0]);
    var rest = alone ? List.of(arguments).subList(1, arguments.length) : List.<String>of();
    var verb = rest.isEmpty() ? "" : called + " " + rest.getFirst();
    for (var entry : entries) {
      if (alone && !called.equals(entry.parent())) {
        continue;
      }
      boolean instantiate =
          List.of(called, verb).contains(entry.name()) || called.equals(COMPLETION);
      var command = new CommandLine(instantiate ? entry.command().get() : CommandSpec.create());
      if (!command.getCommandSpec().isAddMethodSubcommands()) {
        addMethodSubcommands(command, verb, entries);
      }
      var usage = command.getCommandSpec().name(entry.simpleName()).usageMessage();
      usage.description(
          Stream.concat(Stream.of(entry.description()), Arrays.stream(usage.description()))
              .toArray(String[]::new));
      parent(line, entry).addSubcommand(entry.simpleName(), command);
    }
    line.setOut(console.out())
        .setErr(console.err())
        .registerConverter(StorageAddress.class, LumeoCommand::address)
        .registerConverter(Duration.class, new DurationConverter())
        .registerConverter(ByteSize.class, new ByteSize.Converter())
        .registerConverter(SizeChange.class, new SizeChangeConverter())
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setExpandAtFiles(false) // `@name` is a name, not a file of unchecked arguments
        .setUsageHelpWidth(USAGE_WIDTH)
        .setExecutionStrategy(parsed -> execute(parsed, entries))
        .setParameterExceptionHandler(lumeo.usageErrorHandler())
        .setExecutionExceptionHandler(
            (e, failed, _) -> lumeo.fail(withTargetedRemedies(e, failed)));
    HelpLayout.applyTo(line);
    return line;
  }

  private static Exception withTargetedRemedies(Exception failure, CommandLine failed) {
    return failure instanceof StorageException known
        ? known.mapRemedies(new ErrorRemedyTargeter(failed.getCommandSpec())::applyTo)
        : failure;
  }

  /// With `--help`, picocli ignores an unknown command, and would print the help of its group.
  private static int execute(ParseResult parsed, List<SubcommandDefinition> entries) {
    for (var command : parsed.asCommandLineList()) {
      var unmatched = command.getUnmatchedArguments();
      if (!command.getSubcommands().isEmpty()
          && !unmatched.isEmpty()
          && !unmatched.getFirst().startsWith("-")) {
        throw new UnmatchedArgumentException(command, unmatched);
      }
    }
    var arguments = rewrite(parsed, entries);
    return arguments.equals(parsed.originalArgs())
        ? new CommandLine.RunLast().execute(parsed)
        : parsed.commandSpec().commandLine().execute(arguments.toArray(String[]::new));
  }

  private static List<String> rewrite(ParseResult parsed, List<SubcommandDefinition> entries) {
    var called = parsed.hasSubcommand() ? parsed.subcommand().commandSpec().name() : "";
    var entry = entries.stream().filter(it -> it.name().equals(called)).findFirst();
    try {
      return entry.isPresent() ? entry.get().rewriter().rewrite(parsed) : parsed.originalArgs();
    } catch (IOException e) {
      throw new CommandLine.ExecutionException(
          parsed.asCommandLineList().getLast(), String.valueOf(e.getMessage()), e);
    }
  }

  /// Completes a large group, which sets `addMethodSubcommands = false` because reading the
  /// annotations of all its methods takes longer than most commands run. They are needed only for
  /// help and suggestions.
  ///
  /// @param verb the first two arguments, such as `volume list`
  private static void addMethodSubcommands(
      CommandLine group, String verb, List<SubcommandDefinition> entries) {
    if (entries.stream().anyMatch(entry -> entry.name().equals(verb))) {
      return;
    }
    var methods =
        CommandLine.getCommandMethods(group.getCommandSpec().userObject().getClass(), null);
    var called =
        methods.stream()
            .filter(method ->
                verb.equals(
                    group.getCommandName() + " " + method.getAnnotation(Command.class).name()))
            .toList();
    (called.isEmpty() ? methods : called).forEach(group::addSubcommand);
  }

  private static StorageAddress address(String word) {
    try {
      return StorageAddress.parse(word);
    } catch (IllegalArgumentException e) {
      throw new CommandLine.TypeConversionException(String.valueOf(e.getMessage()));
    }
  }

  private static CommandLine parent(CommandLine line, SubcommandDefinition entry) {
    return entry.parent().equals(entry.name())
        ? line
        : Objects.requireNonNull(line.getSubcommands().get(entry.parent()), entry.name());
  }

  /// The first word that is a command: an option that was put before it may have a value.
  private static String called(List<SubcommandDefinition> entries, String... arguments) {
    return Arrays.stream(arguments)
        .filter(word -> entries.stream().anyMatch(entry -> entry.parent().equals(word)))
        .findFirst()
        .orElse("");
  }

  private static Stream<SubcommandDefinition> builtIn(CliConsole console, CommandLine root) {
    return Stream.of(
        new SubcommandDefinition(
            COMPLETION,
            "Print a completion script for bash, zsh or fish.",
            () -> new CompletionCommand(console)),
        new SubcommandDefinition(
            HelpCommand.NAME,
            "Show the help of a command, all commands, or the exit codes.",
            () -> new HelpCommand(console, root)));
  }

  private IParameterExceptionHandler usageErrorHandler() {
    return (ParameterException e, String[] arguments) -> {
      if (lacksSubcommand(e)) {
        e.getCommandLine().usage(console.err());
        return ExitCode.USAGE.code();
      }
      var command = e.getCommandLine().getCommandSpec().qualifiedName(" ");
      console.warn(describeUsageError(e, arguments) + "; see '" + command + " --help'");
      if (debug) {
        trace(e);
      }
      return ExitCode.USAGE.code();
    };
  }

  /// Whether the only error is a missing subcommand.
  private static boolean lacksSubcommand(ParameterException failure) {
    return !failure.getCommandLine().getSubcommands().isEmpty()
        && !isMissingOrUnmatched(failure)
        && failure.getArgSpec() == null;
  }

  private static String describeUsageError(ParameterException failure, String... arguments) {
    var negative = Arrays.stream(arguments).filter(word -> word.matches("-\\d.*")).findFirst();
    if (negative.isPresent() && isMissingOrUnmatched(failure)) {
      return "'%s' was read as an option; to pass it as a value, end the command with '-- %s'"
          .formatted(negative.get(), negative.get());
    }
    if (failure instanceof UnmatchedArgumentException unmatched) {
      return unknown(unmatched);
    }
    return failure.getArgSpec() == null
        ? oneLine(failure)
        : wrongValue(failure.getArgSpec(), oneLine(failure));
  }

  private static String unknown(UnmatchedArgumentException failure) {
    var word = failure.getUnmatched().getFirst().split("=", 2)[0];
    var commands = failure.getCommandLine().getSubcommands().keySet();
    if (failure.isUnknownOption()) {
      var suggestion =
          word.equals("--path") && options(failure).contains("--file") ? "--file" : word;
      return commands.isEmpty()
          ? "unknown option '%s'%s".formatted(word, guess(suggestion, options(failure)))
          : "unknown option '%s'; put a command's options after the command".formatted(word);
    }
    if (commands.isEmpty()) {
      return "unexpected argument '%s'%s".formatted(word, forgottenOption(failure, word));
    }
    var parent = failure.getCommandLine().getCommandSpec().qualifiedName(" ");
    var suggestion =
        CommandAliases.hint(parent, word).map(" (%s)"::formatted).orElse(guess(word, commands));
    if (suggestion.isEmpty() && parent.equals("lumeo snapshot")) {
      suggestion =
          " (if it is a volume, take a snapshot with: %s)"
              .formatted(RemedyAction.CREATE_SNAPSHOT.of(word).command());
    }
    return "unknown command '%s'%s".formatted(word, suggestion);
  }

  private static String forgottenOption(UnmatchedArgumentException failure, String word) {
    if (failure.getCommandLine().getCommandSpec().qualifiedName().endsWith("snapshot restore")) {
      return " (did you mean '--file %s'?)".formatted(word);
    }
    var argument = failure.getUnmatched().getFirst();
    if (argument.contains("=") && options(failure).contains("-O")) {
      return " (did you mean '-O %s'?)".formatted(argument);
    }
    return word.endsWith(".yaml") && options(failure).contains("--config")
        ? " (did you mean '--config %s'?)".formatted(word)
        : "";
  }

  private static Set<String> options(UnmatchedArgumentException failure) {
    return failure.getCommandLine().getCommandSpec().optionsMap().keySet();
  }

  /// Abbreviations and typos. Picocli's own guess for 'down' is 'doctor'.
  private static String guess(String word, Set<String> known) {
    if (word.matches("-\\w")) {
      return ""; // one letter from every other short option
    }
    return known.stream()
        .filter(each -> each.startsWith(word))
        .findFirst()
        .or(() -> SpellingSuggester.suggest(word, known))
        .map(" (did you mean '%s'?)"::formatted)
        .orElse("");
  }

  /// Removes the argument index from picocli's message, and lists the choices in lower case.
  private static String wrongValue(ArgSpec about, String message) {
    var name = about instanceof OptionSpec option ? option.longestName() : about.paramLabel();
    var why = message.replaceFirst("^Invalid value for [^:]*: ", name + ": ");
    return CHOICES
        .matcher(why)
        .replaceFirst(found ->
            Matcher.quoteReplacement(
                "'%s' is not one of %s"
                    .formatted(found.group(2), found.group(1).toLowerCase(Locale.ROOT))));
  }

  private static boolean isMissingOrUnmatched(ParameterException failure) {
    return failure instanceof MissingParameterException
        || failure instanceof UnmatchedArgumentException;
  }

  /// Prints the error and returns the exit code.
  int fail(Exception e) {
    if (e instanceof ConfirmationDeclinedException declined) {
      console.warn(String.valueOf(declined.getMessage()));
      return ExitCode.UNEXPECTED.code();
    }
    console.warn(explain(e));
    if (debug) {
      trace(e);
    }
    return ExitCode.of(e).code();
  }

  private void trace(Exception failure) {
    var trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    console.err().print(ResultPrinter.sanitize(UrlCredentialMasker.mask(trace.toString())));
    console.err().flush();
  }

  /// Describes an error. The JDK's file exceptions have only a path as their message.
  private String explain(Exception failure) {
    return switch (failure) {
      case StorageException e -> oneLine(e);
      case NoSuchFileException e -> e.getFile() + " does not exist";
      case AccessDeniedException e ->
          oneLine(StorageException.Denied.forPath(Path.of(e.getFile())));
      case IOException e when e.getCause() instanceof AccessDeniedException denied ->
          explain(denied);
      case FileAlreadyExistsException e -> e.getFile() + " already exists; choose another name";
      case FileSystemException e when ExitCode.isNotADirectory(e) ->
          Path.of(e.getFile()).getParent() + " is not a directory; specify a pool's directory";
      case FileSystemException e when e.getReason() != null -> oneLine(e);
      case InterruptedIOException _ ->
          "interrupted; no data was lost; run the command again to continue";
      case IOException e -> oneLine(e);
      case UndecodableTextException e -> oneLine(e);
      default ->
          "unexpected failure: "
              + failure.getClass().getSimpleName()
              + ": "
              + oneLine(failure)
              + (debug ? "" : "; use --debug for a stack trace");
    };
  }

  private static String oneLine(Exception failure) {
    var message = failure.getMessage();
    if (message == null || message.isBlank()) {
      return failure.getClass().getSimpleName();
    }
    return String.join(" ", Arrays.asList(message.strip().split("\\s*\\R\\s*")));
  }
}
