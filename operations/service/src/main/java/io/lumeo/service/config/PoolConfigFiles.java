package io.lumeo.service.config;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.text.EditedText;
import io.lumeo.common.text.YamlWriter;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.host.StorageDirectories;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.client.PoolLocationRecord;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The configuration and state in a pool directory, which Lumeo uses automatically.
///
/// A configuration specifies programs to run and files to write, so it must belong to the caller or
/// root.
public final class PoolConfigFiles {
  /// The main file.
  public static final String FILE = "lumeo.yaml";

  /// The directory of further files.
  public static final String INCLUDE_DIRECTORY = "conf.d";

  /// The directory of the state database and the audit log.
  public static final String STATE = "state";

  private PoolConfigFiles() {}

  /// The configuration that has a pool among its hosts, as [#find] chooses it.
  public static Optional<Configuration> read(
      Path directory, @Nullable Path named, ProcessEnvironment environment) throws IOException {
    var file = find(directory, named, environment);
    return file.isPresent() ? Optional.of(file.get().read()) : Optional.empty();
  }

  /// The configuration in [a cluster's
  /// directory][io.lumeo.host.StorageDirectories#containsCluster], whose first host is the cluster.
  ///
  /// @throws StorageException.Denied if another user could have written it
  public static Configuration readOfCluster(Path directory) throws IOException {
    try (var trusted = TrustedDirectory.open(directory)) {
      requireOwn(trusted);
    }
    var file = directory.toAbsolutePath().normalize().resolve(FILE);
    var configuration = new ConfigurationFile(file).read();
    if (configuration.hosts().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "%s lists no hosts; add the cluster as the first host".formatted(file));
    }
    return configuration;
  }

  /// Like [#read], but ignores the pool's own file. For another user's directory.
  public static Optional<Configuration> readCallerConfiguration(
      Path directory, @Nullable Path named, ProcessEnvironment environment) throws IOException {
    var file = ConfigurationFile.of(named, environment);
    return covers(file, directory) ? Optional.of(file.read()) : Optional.empty();
  }

  /// Finds the file that lists a pool: the given file, otherwise the pool's own, otherwise the
  /// default. The pool's own file is selected even if it is invalid, so that its errors are
  /// reported.
  ///
  /// @throws StorageException.Denied if another user could have written the pool's file
  /// @throws StorageException.InvalidArgument if that file describes another pool
  static Optional<ConfigurationFile> find(
      Path directory, @Nullable Path named, ProcessEnvironment environment) throws IOException {
    var pool = directory.toAbsolutePath().normalize();
    if (!Files.isDirectory(pool)) {
      throw Files.exists(pool)
          ? new StorageException.InvalidArgument(
              directory + " is not a directory; specify a pool's directory")
          : noPool(directory);
    }
    if (StorageDirectories.containsCluster(pool)) {
      return ownFile(pool);
    }
    if (named != null && covers(ConfigurationFile.of(named, environment), pool)) {
      return Optional.of(new ConfigurationFile(named));
    }
    var own = ownFile(pool);
    var others =
        own.isEmpty() || isWrittenFor(pool)
            ? Optional.<Configuration>empty()
            : own.get().readIfValid();
    if (own.isPresent() && (others.isEmpty() || hostOf(others.get(), pool).isPresent())) {
      return own;
    }
    var defaultFile = ConfigurationFile.of(null, environment);
    if (covers(defaultFile, pool)) {
      return Optional.of(defaultFile);
    }
    if (others.isPresent() && !pools(others.get()).isEmpty()) {
      throw new StorageException.InvalidArgument(
          "%s does not list its own directory as a host and may be a copy; update the paths in it"
              .formatted(pool.resolve(FILE)));
    }
    return Optional.empty();
  }

  /// The configuration of a pool that no file names. Nothing is written but the state directory.
  static ConfigurationFile initial(Path pool) throws IOException {
    if (!StorageDirectories.containsPool(pool)) {
      throw noPool(pool);
    }
    try (var directory = TrustedDirectory.open(pool)) {
      requireOwn(directory);
      directory.createDirectory(STATE, "rwx------");
      return new ConfigurationFile(pool.resolve(FILE), !directory.exists(FILE));
    }
  }

  /// Creates the state directory and configuration in a pool's directory if they are missing, and
  /// hides the configuration from other users. The file is written atomically.
  ///
  /// @param pool absolute
  /// @throws StorageException.Denied if another user could have written them
  public static void prepare(Path pool) throws IOException {
    try (var directory = TrustedDirectory.open(pool)) {
      directory.createDirectory(STATE, "rwx------");
      if (directory.isShared()) {
        directory.createDirectory(
            INCLUDE_DIRECTORY, "rwx------"); // otherwise another user could create it later
      }
      requireOwn(directory);
      if (!directory.exists(FILE) || directory.check(FILE).size() == 0) {
        directory.write(
            FILE, initialText(pool).getBytes(StandardCharsets.UTF_8), TrustedDirectory.PRIVATE);
      }
      if (directory.ownerUid() == TrustedDirectory.CALLER_UID && Files.isWritable(pool)) {
        directory.makePrivate(FILE); // policies name volumes
        directory.makePrivate(INCLUDE_DIRECTORY);
      }
    }
  }

  private static StorageException noPool(Path directory) throws IOException {
    PoolLocationRecord.requireMounted(directory);
    return new StorageException.NotFound(
        "no pool found in %s".formatted(directory),
        RemedyAction.SERVE_POOL
            .of(directory)
            .withInstruction("create one with '{command}', or specify its directory with --dir"));
  }

  private static boolean covers(ConfigurationFile file, Path pool) throws IOException {
    return Files.isReadable(file.path()) && hostOf(file.read(), pool).isPresent();
  }

  private static Optional<ConfigurationFile> ownFile(Path pool) throws IOException {
    try (var directory = TrustedDirectory.open(pool)) {
      if (!directory.exists(FILE)) {
        return Optional.empty();
      }
      requireOwn(directory);
    }
    if (!StorageDirectories.containsCluster(pool)) {
      relocateIfMoved(pool);
    }
    return Optional.of(new ConfigurationFile(pool.resolve(FILE)));
  }

  /// Updates the paths in the configuration of a directory that was moved or copied with its state.
  /// Otherwise a command on the copy would act on the original.
  ///
  /// @param pool an absolute directory that contains a configuration
  static void relocateIfMoved(Path pool) throws IOException {
    if (isWrittenFor(pool)) {
      return;
    }
    var read = new ConfigurationFile(pool.resolve(FILE)).readIfValid();
    if (read.isPresent()
        && hostOf(read.get(), pool).isEmpty()
        && pools(read.get()).stream().anyMatch(read.get().state()::startsWith)) {
      try (var directory = TrustedDirectory.open(pool)) {
        relocate(directory, pool, read.get());
      }
    }
  }

  /// Whether the file names its directory as [#initialText] does. That saves parsing it twice.
  private static boolean isWrittenFor(Path pool) throws IOException {
    var text = new ConfigurationDirectory(pool.resolve(FILE)).read().getFirst().text();
    return text.contains("\n    directory: %s\n".formatted(quoted(pool)));
  }

  /// Whether the pool's configuration may list other hosts. Counts `kind` keys to avoid loading the
  /// YAML parser.
  public static boolean mayListOtherHosts(Path directory) throws IOException {
    var own = ownFile(directory.toAbsolutePath().normalize());
    return own.isPresent()
        && own.get().directory().read().stream()
                .mapToLong(source -> source.text().split("\\bkind\\b", -1).length - 1)
                .sum()
            > 1;
  }

  /// Finds the pool's entry in a configuration, following symbolic links.
  public static Optional<HostSettings> hostOf(Configuration configuration, Path pool)
      throws IOException {
    if (StorageDirectories.containsCluster(pool)) {
      var cluster = readOfCluster(pool).hosts().getFirst().location();
      return configuration.hosts().stream()
          .filter(host -> isSame(host.location(), cluster))
          .findFirst();
    }
    for (var host : configuration.hosts()) {
      var named = host.location().selectingDirectory();
      if (named.isPresent() && Files.exists(named.get()) && Files.isSameFile(named.get(), pool)) {
        return Optional.of(host);
      }
    }
    return Optional.empty();
  }

  private static boolean isSame(HostSettings.Location one, HostSettings.Location other) {
    return one.identity().equals(other.identity());
  }

  /// Like [#hostOf], for a required host.
  ///
  /// @throws IOException if the configuration does not list the pool
  public static HostSettings requireHost(Configuration configuration, Path pool)
      throws IOException {
    return hostOf(configuration, pool)
        .orElseThrow(() ->
            new StorageException.NotFound(
                ("the configuration has no system with directory %s; omit --config to use the"
                        + " pool's own configuration")
                    .formatted(pool)));
  }

  /// The state directory of a pool without a configuration, created if necessary; empty if the pool
  /// directory is read-only or belongs to another user.
  ///
  /// @throws IOException if it is untrusted or cannot be created
  public static Optional<Path> ownState(Path pool) throws IOException {
    try (var directory = TrustedDirectory.open(pool)) {
      if (directory.foreignOwner().isPresent()
          || !Files.isWritable(pool)
          || !StorageDirectories.containsPool(pool)) {
        return Optional.empty();
      }
      requireOwn(directory);
      directory.createDirectory(STATE, "rwx------");
      return Optional.of(pool.resolve(STATE));
    }
  }

  /// Checks that the existing configuration and state files are safe to open by path.
  ///
  /// @throws StorageException.Denied if one is a link, or another user owns it or can replace it
  public static void requireOwn(TrustedDirectory directory) throws IOException {
    directory.requireOwnedByCaller();
    for (var name : List.of(FILE, INCLUDE_DIRECTORY, STATE)) {
      if (directory.exists(name)) {
        directory.requireOwnedByCaller(name);
      }
    }
  }

  /// The directories of the pools that a configuration manages.
  public static List<Path> pools(Configuration configuration) {
    return configuration.hosts().stream()
        .flatMap(host -> host.location().selectingDirectory().stream())
        .toList();
  }

  /// Rewrites the paths in the main file after its directory was moved or copied, together with the
  /// accounts and the audit log.
  ///
  /// @param path the absolute path of `directory`
  /// @param configuration as read from there
  /// @return whether the file was rewritten
  /// @throws StorageException.InvalidArgument if a copy would share its state, audit log or anchor
  ///   with the original, which would break both audit logs
  public static boolean relocate(TrustedDirectory directory, Path path, Configuration configuration)
      throws IOException {
    var pools = pools(configuration);
    if (pools.size() != 1 || pools.contains(path)) {
      return false;
    }
    var before = pools.getFirst();
    boolean isCopy = Files.exists(before.resolve(FILE)) && !Files.isSameFile(before, path);
    if (isCopy && recordsOutside(before, configuration)) {
      throw new StorageException.InvalidArgument(
          ("%s is a copy of %s and would share its state, audit log or audit anchor; update"
                  + " the paths in %s")
              .formatted(path, before, path.resolve(FILE)));
    }
    UnaryOperator<String> moved = text -> withPath(text, before, path);
    // The main file is last, so that an interrupted update is repeated.
    var files = new ConfigurationDirectory(path.resolve(FILE));
    files.replace(
        files.read().stream()
            .map(it ->
                it.file().matches("conf\\.d/(channels|repositories|policies)\\.yaml")
                    ? new ConfigSourceFile(it.file(), moved.apply(it.text()))
                    : it)
            .toList());
    var text = moved.apply(EditedText.read(path.resolve(FILE)));
    var permissions = PosixFilePermissions.toString(directory.check(FILE).permissions());
    directory.write(FILE, text.getBytes(StandardCharsets.UTF_8), permissions);
    return true;
  }

  /// The files of a configuration after a pool has moved; empty if it does not list that pool.
  ///
  /// @throws IOException if the configuration is unreadable, or would not name the new directory
  public static Optional<List<ConfigSourceFile>> afterMove(
      ConfigurationFile file, Path source, Path target) throws IOException {
    if (!Files.isReadable(file.path())) {
      return Optional.empty();
    }
    for (var named : pools(file.read())) {
      if (named.equals(source) || (Files.exists(named) && named.toRealPath().equals(source))) {
        var sources =
            file.sources().stream()
                .map(one -> new ConfigSourceFile(one.file(), withPath(one.text(), named, target)))
                .toList();
        if (!pools(file.parse(sources)).contains(target)) {
          throw new StorageException.InvalidArgument(
              "cannot replace %s in %s; put that path in single quotes there"
                  .formatted(named, file.path()));
        }
        return Optional.of(sources);
      }
    }
    return Optional.empty();
  }

  /// Does not match paths that merely start or end with the old one.
  private static String withPath(String text, Path old, Path path) {
    return text.replaceAll(
        "(?<=^|[\\s'\"\\[,])" + Pattern.quote(escaped(old)) + "(?=[/'\"\\s,\\]}]|$)",
        Matcher.quoteReplacement(escaped(path)));
  }

  private static boolean recordsOutside(Path directory, Configuration configuration) {
    var audit = configuration.audit();
    return configuration.database().isPresent()
        || Stream.concat(Stream.of(configuration.state(), audit.file()), audit.anchor().stream())
            .anyMatch(place -> !place.startsWith(directory));
  }

  /// Escapes a path for a single-quoted YAML string.
  private static String escaped(Path path) {
    var quoted = YamlWriter.quoted(path.toString());
    return quoted.substring(1, quoted.length() - 1);
  }

  /// The default configuration of a pool directory.
  ///
  /// @param directory absolute
  public static String initialText(Path directory) {
    var file = directory.resolve(FILE).toString();
    return """
    # Configures monitoring, forecasts, alerts and policies for this pool while '%6$s' serves it.
    # Lumeo generated this file once; edit it as needed.
    #
    #   %1$s     validates it
    #   %5$s     activates it
    state: %2$s
    audit:
      file: %3$s

    hosts:
      - name: local
        kind: pool
        directory: %4$s

    # Automatic snapshots: uncomment to keep hourly snapshots for a day and daily snapshots for
    # a week.
    #policies:
    #  - id: hourly
    #    volumes: [{name: "*"}]
    #    schedule: "@hourly"
    #    retention: {hourly: 24, daily: 7, weekly: 0, monthly: 0}
    """
        .formatted(
            RemedyAction.CHECK_CONFIG.of(file).command(),
            quoted(directory.resolve("state")),
            quoted(directory.resolve("state/audit.jsonl")),
            quoted(directory),
            RemedyAction.APPLY_CONFIG.of().withOptions(List.of("--config", file)).command(),
            RemedyAction.SERVE_POOL.of().command());
  }

  /// A directory name may contain any character.
  private static String quoted(Path path) {
    return "'" + escaped(path) + "'";
  }
}
