package io.lumeo.cli;

import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.storage.naming.StorageAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/// Points the remedies of an error at the storage that the failed command has selected. The code
/// that throws an error does not know how the user has named that storage.
///
/// @param command as parsed
record ErrorRemedyTargeter(CommandSpec command) {

  Remedy applyTo(Remedy remedy) {
    var systems = addressedSystems();
    boolean isForSource =
        remedy.action() == RemedyAction.TRUST_REPOSITORY
            || (remedy.action() == RemedyAction.SCRUB_POOL && command.name().equals("copy"));
    if ((hasTarget() && !isForSource) || systems.size() > 1) {
      return remedy.withDefaultOptions(configurationOptions()); // it may concern either system
    }
    var system = systems.stream().findFirst().orElse("");
    if (system.isEmpty() || remedy.argument("name").startsWith(system + ":")) {
      return remedy.withDefaultOptions(givenOptions());
    }
    var options = new ArrayList<>(configurationOptions());
    var directory = StorageAddress.directoryOf(system);
    options.addAll(
        0, directory.isPresent() ? List.of("--dir", system) : List.of("--system", system));
    var pool = value("--dir");
    if (directory.isEmpty() && !options.contains("--config") && pool.isPresent()) {
      var file = Path.of(pool.get(), PoolConfigFiles.FILE);
      if (Files.exists(file)) {
        options.addAll(List.of("--config", file.toString())); // it may list that system
      }
    }
    return remedy.withDefaultOptions(options);
  }

  private List<String> givenOptions() {
    for (var mixin : command.mixins().values()) {
      if (mixin.userObject() instanceof CliConfigurationOptions options) {
        return options.commandOptions();
      }
      if (mixin.userObject() instanceof PoolLocationOptions options) {
        return options.selector(value("--config").map(Path::of).orElse(null)).arguments();
      }
    }
    return List.of();
  }

  private List<String> configurationOptions() {
    return value("--config").map(file -> List.of("--config", file)).orElse(List.of());
  }

  private Optional<String> value(String option) {
    return Optional.ofNullable(command.findOption(option))
        .flatMap(found -> found.stringValues().stream().findFirst());
  }

  private boolean hasTarget() {
    return command.args().stream()
        .anyMatch(argument ->
            argument.paramLabel().equals("TARGET") && !argument.stringValues().isEmpty());
  }

  private List<String> addressedSystems() {
    return command.positionalParameters().stream()
        .flatMap(parameter -> parameter.typedValues().stream())
        .filter(StorageAddress.class::isInstance)
        .map(address -> ((StorageAddress) address).system())
        .distinct()
        .toList();
  }
}
