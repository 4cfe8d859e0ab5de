package io.lumeo.cli;

import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.LocalAddressService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.ParseResult;

/// Replaces the addresses of a command line with those that [LocalAddressService] finds for them.
/// The command then behaves, and suggests other commands, as if these had been typed.
public record AddressArguments(CliSession session) implements SubcommandDefinition.Rewriter {
  @Override
  public List<String> rewrite(ParseResult parsed) throws IOException {
    var command = parsed;
    while (command.hasSubcommand()) {
      command = command.subcommand();
    }
    var arguments = new ArrayList<>(parsed.originalArgs());
    for (var argument : command.matchedArgs()) {
      for (var typed : argument.stringValues()) {
        if (typed.startsWith("local:") && isAddress(argument)) {
          var meant = resolve(typed, command);
          arguments.replaceAll(word -> replace(word, typed, meant));
        }
      }
    }
    return arguments;
  }

  /// Some parameters are text, because they also accept a directory, a device or a property.
  private static boolean isAddress(ArgSpec argument) {
    return List.of(argument.auxiliaryTypes()).contains(StorageAddress.class)
        || (argument.type() == String.class
            && (argument.paramLabel().equals("TARGET")
                || String.join("", argument.description()).contains("[SYSTEM:]")));
  }

  private String resolve(String typed, ParseResult command) throws IOException {
    StorageAddress address;
    try {
      address = StorageAddress.parse(typed);
    } catch (IllegalArgumentException _) {
      return typed; // the command knows what else it accepts
    }
    var selector =
        StorageSystemSelector.of(path(command, "--dir"), path(command, "--config"))
            .withHost(null, command.hasMatchedOption("--sudo"));
    var context = session.context(selector, new OutputOption(), false, false);
    boolean asksFirst = command.commandSpec().findOption("--yes") != null;
    return new LocalAddressService(context).resolve(address, asksFirst).toString();
  }

  private static @Nullable Path path(ParseResult command, String option) {
    return command.hasMatchedOption(option)
        ? Path.of(command.matchedOption(option).stringValues().getLast())
        : null;
  }

  private static String replace(String word, String typed, String meant) {
    return word.equals(typed) || (word.startsWith("--") && word.endsWith("=" + typed))
        ? word.substring(0, word.length() - typed.length()) + meant
        : word;
  }
}
