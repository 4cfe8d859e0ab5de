package io.lumeo.service.environment;

import io.lumeo.agent.Agent;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.commands.SshCommandRunner;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.SecretReader;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.state.StateDatabaseLocation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// The process's environment variables, clock, random generator and host connections.
///
/// @param environment looks up a variable
/// @param defaultConfiguration the default configuration file
/// @param defaultState the default state directory
public record ProcessEnvironment(
    Function<String, Optional<String>> environment,
    Path defaultConfiguration,
    Path defaultState,
    HostConnector connections,
    TimeSource time,
    RandomGenerator random) {

  private static final String WORKING_DIRECTORY = "PWD";

  /// The environment of this process, with Filesystem Hierarchy Standard paths.
  public static ProcessEnvironment real() {
    Function<String, Optional<String>> environment =
        name ->
            name.equals(WORKING_DIRECTORY) // only shells keep that variable up to date
                ? Optional.of(Path.of("").toAbsolutePath().toString())
                : EnvironmentVariables.real().get(name);
    return new ProcessEnvironment(
        environment,
        ConfigurationDirectory.DEFAULT_FILE,
        Path.of("/var/lib/lumeo"),
        HostConnector.real(SshCommandRunner.defaultRuntimeDirectory(environment)),
        TimeSource.system(),
        RandomGenerator.getDefault());
  }

  /// The environment variables alone.
  public EnvironmentVariables variables() {
    return environment::apply;
  }

  /// The pool of a command that names none: `LUMEO_DIR`, else the one in the working directory.
  public Optional<Path> poolDirectory() {
    return environment
        .apply("LUMEO_DIR")
        .map(Path::of)
        .or(() ->
            environment
                .apply(WORKING_DIRECTORY)
                .map(Path::of)
                .flatMap(PoolDirectoryLocator::poolIn));
  }

  /// Checks that [#poolDirectory] is not empty merely because its disk is not mounted.
  ///
  /// @throws io.lumeo.block.StorageException.NotFound if it is
  public void requirePoolDiskMounted() throws IOException {
    var directory = environment.apply(WORKING_DIRECTORY);
    if (directory.isPresent() && poolDirectory().isEmpty()) {
      PoolDirectoryLocator.requireMounted(Path.of(directory.get()));
    }
  }

  /// The reason why [#poolDirectory] is [untrusted][PoolDirectoryLocator#untrustedReason], if it
  /// is.
  public Optional<String> untrustedPoolReason() throws IOException {
    var directory = poolDirectory();
    if (directory.isEmpty() || environment.apply("LUMEO_DIR").isPresent()) {
      return Optional.empty();
    }
    return PoolDirectoryLocator.untrustedReason(directory.get(), environment.apply("SUDO_UID"));
  }

  /// The secrets that a configuration names by variables.
  public SecretReader secrets() {
    return new SecretReader(environment);
  }

  /// The location of a configuration's state database.
  public StateDatabaseLocation stateLocation(Configuration configuration) {
    return configuration.stateLocation(secrets());
  }

  /// The pid of the agent that owns the state of a configuration, if one runs.
  public OptionalLong agentPid(Configuration configuration) throws IOException {
    return StateDatabase.ownerPid(stateLocation(configuration));
  }

  /// A query of the state database.
  @FunctionalInterface
  public interface DatabaseQuery<T> {
    /// Runs the query.
    T run(StateDatabase database) throws IOException;
  }

  /// The result of a query; empty if [the component has no state][#openState].
  public <T> Optional<T> query(
      Configuration configuration, String component, DatabaseQuery<T> query) throws IOException {
    try (var database = openState(configuration, component).orElse(null)) {
      return database == null ? Optional.empty() : Optional.of(query.run(database));
    }
  }

  /// Opens the state database, concurrently with any agent, if it has the component's tables.
  ///
  /// @param component such as `runs`
  /// @throws StateDatabaseException if the database cannot be opened
  public Optional<StateDatabase> openState(Configuration configuration, String component)
      throws StateDatabaseException {
    try {
      Agent.reserveOf(configuration).release(); // SQLite needs free space even to read
    } catch (IOException e) {
      throw new StateDatabaseException(
          "the disk is full and the reserved space cannot be released: " + e.getMessage(), e);
    }
    var database = StateDatabase.openIfExists(stateLocation(configuration));
    if (database.isEmpty() || database.get().hasComponent(component)) {
      return database;
    }
    database.get().close();
    return Optional.empty();
  }

  /// The caller's name in the audit log, such as `uid:0`.
  public String actor() {
    return LocalUser.of(variables()).actor();
  }

  /// The name of the user who runs the command.
  public String author() {
    return LocalUser.of(variables()).name();
  }

  /// The caller as the author of a change.
  public ChangeAuthor manualAuthor() {
    return ChangeAuthor.manual(actor(), author(), "local");
  }
}
