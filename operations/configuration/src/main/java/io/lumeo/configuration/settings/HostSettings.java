package io.lumeo.configuration.settings;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigTaggedUnionType;
import io.lumeo.configuration.syntax.ConfigValueType;
import io.lumeo.problem.SystemLabels;
import io.lumeo.storage.StorageDriver;
import io.lumeo.storage.health.HostShell;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.naming.RemoteDirectory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The settings of a managed storage system.
public record HostSettings(String name, Location location) {
  public static final ConfigValueType<HostSettings> SHAPE = kinds();

  /// Returns the settings of the pool in a directory.
  public static HostSettings ofDirectory(String name, Path directory) {
    return new HostSettings(name, new LumeoPool(directory));
  }

  /// Returns the plug-in systems that [this host is configured
  /// for][StorageDriver#isConfiguredLocally].
  public static List<HostSettings> detectLocal() {
    return ServiceLoader.load(StorageDriver.class).stream()
        .map(ServiceLoader.Provider::get)
        .filter(StorageDriver::isConfiguredLocally)
        .map(driver -> new HostSettings(driver.kind(), new DriverLocation(driver, Map.of())))
        .toList();
  }

  /// Returns whether this is the same system as one from [#detectLocal], regardless of name.
  public boolean matchesDetected(HostSettings found) {
    return location instanceof DriverLocation(var driver, var options)
        && driver.kind().equals(found.location.kind())
        && driver.matchesLocalSystem(options);
  }

  /// Returns a copy with the bandwidth limit that a command was given, if any.
  ///
  /// @throws StorageException.InvalidArgument if the limit is invalid, or the system takes none
  public HostSettings withBandwidth(@Nullable String limit) throws StorageException {
    return limit == null
        ? this
        : new HostSettings(name, location.withBandwidth(BandwidthSchedule.parseArgument(limit)));
  }

  /// Returns the SYSTEM that names it in addresses. That is its name, except for a pool named
  /// `local`: in an address, `local` is this host's LVM.
  public String addressPrefix() {
    return location
        .selectingDirectory()
        .filter(_ -> name.equals("local"))
        .map(Path::toString)
        .orElse(name);
  }

  /// Returns the labels of systems, which are their [address prefixes][#addressPrefix].
  public static SystemLabels labels(List<HostSettings> hosts) {
    return hosts.stream()
        .map(host -> new SystemLabels(Map.of(host.name(), host.addressPrefix())))
        .reduce(SystemLabels.NONE, SystemLabels::plus);
  }

  /// Returns the command target: the system's directory if it has one, otherwise these options.
  public RemedyCommandTarget commandTarget(List<String> options) {
    return new RemedyCommandTarget(
        location
            .selectingDirectory()
            .map(directory -> List.of("--dir", directory.toString()))
            .orElse(options),
        location.shell());
  }

  /// Returns the command target that selects the system by name.
  ///
  /// @param configurationOptions the options that select its configuration
  public RemedyCommandTarget namedTarget(List<String> configurationOptions) {
    var options = new ArrayList<>(List.of("--system", name));
    options.addAll(configurationOptions);
    return commandTarget(options);
  }

  /// The kind and address of a storage system.
  ///
  /// Only the code that opens a system may distinguish the subtypes.
  public sealed interface Location {
    /// The value of `kind:` in the configuration, for display.
    String kind();

    /// The address, for display.
    String displayAddress();

    /// Returns a value that is equal for two locations of the same storage.
    default Object identity() {
      return displayAddress();
    }

    /// Whether commands use this system when none is specified.
    default boolean isDefault() {
      return false;
    }

    /// The directory by which commands can name it, if it has one.
    default Optional<Path> selectingDirectory() {
      return Optional.empty();
    }

    /// The directory on this machine through which its volumes are mounted, if it has one.
    default Optional<Path> mountDirectory() {
      return selectingDirectory();
    }

    /// Returns a copy with a limit for its transfers.
    ///
    /// @throws StorageException.InvalidArgument if it takes none
    default Location withBandwidth(BandwidthSchedule limit) throws StorageException {
      throw new StorageException.InvalidArgument(
          "a bandwidth limit applies only to a pool on another machine");
    }

    /// The shell for running programs on the system's machine.
    default HostShell shell() {
      return HostShell.LOCAL;
    }
  }

  /// The volume groups of this machine.
  ///
  /// @param deadline the timeout of each command
  /// @param sudo whether commands run through `sudo -n`
  public record LocalLvm(Duration deadline, boolean sudo) implements Location {
    /// Runs commands as the current user.
    public LocalLvm(Duration deadline) {
      this(deadline, false);
    }

    @Override
    public String kind() {
      return "lvm";
    }

    @Override
    public String displayAddress() {
      return "this machine";
    }

    @Override
    public boolean isDefault() {
      return true;
    }
  }

  /// The volume groups of a machine reached over SSH.
  ///
  /// @param destination the SSH destination; never starts with `-`
  /// @param deadline the timeout of each command
  /// @param sudo whether commands run through `sudo -n`
  public record RemoteLvm(String destination, Duration deadline, boolean sudo) implements Location {
    /// Runs commands as the SSH user.
    public RemoteLvm(String destination, Duration deadline) {
      this(destination, deadline, false);
    }

    @Override
    public String kind() {
      return "lvm";
    }

    @Override
    public String displayAddress() {
      return destination;
    }

    @Override
    public HostShell shell() {
      return new HostShell(destination, sudo);
    }
  }

  /// A Lumeo pool.
  ///
  /// @param directory the directory of its files
  public record LumeoPool(Path directory) implements Location {
    @Override
    public String kind() {
      return "pool";
    }

    @Override
    public String displayAddress() {
      return directory.toString();
    }

    @Override
    public Optional<Path> selectingDirectory() {
      return Optional.of(directory);
    }
  }

  /// A Lumeo pool on a machine that is reached over SSH.
  ///
  /// @param destination the SSH destination; never starts with `-`
  /// @param directory the directory of its files there
  /// @param deadline the timeout of each query
  /// @param sudo whether Lumeo runs through `sudo -n` there
  public record RemotePool(
      String destination,
      Path directory,
      Duration deadline,
      boolean sudo,
      BandwidthSchedule bandwidth)
      implements Location {
    /// A pool that is reached as the SSH user, without a limit.
    public RemotePool(RemoteDirectory address, Duration deadline) {
      this(
          address.destination(), address.directory(), deadline, false, BandwidthSchedule.UNLIMITED);
    }

    @Override
    public String kind() {
      return "pool";
    }

    @Override
    public String displayAddress() {
      return new RemoteDirectory(destination, directory).toString();
    }

    @Override
    public HostShell shell() {
      return new HostShell(destination, sudo);
    }

    @Override
    public Location withBandwidth(BandwidthSchedule limit) {
      return new RemotePool(destination, directory, deadline, sudo, limit);
    }

    private Map<String, Object> keys() {
      var keys = new HashMap<String, Object>();
      keys.put("ssh", destination);
      keys.put("directory", directory.toString());
      if (sudo) {
        keys.put("sudo", true);
      }
      if (!bandwidth.equals(BandwidthSchedule.UNLIMITED)) {
        keys.put("bandwidth", bandwidth.text());
      }
      return keys;
    }
  }

  /// A system whose driver is a service provider.
  ///
  /// @param options the values of the driver's keys
  public record DriverLocation(StorageDriver driver, Map<String, String> options)
      implements Location {
    @Override
    public String kind() {
      return driver.kind();
    }

    @Override
    public Object identity() {
      return List.of(kind(), options);
    }

    @Override
    public Optional<Path> mountDirectory() {
      return driver.mountDirectory(options);
    }

    /// Returns the driver's kind. Omits the options, since only the driver knows which are
    /// confidential.
    @Override
    public String displayAddress() {
      return driver.kind();
    }
  }

  /// Returns the YAML keys and values, except the deadline.
  public Map<String, Object> keys() {
    var keys = new LinkedHashMap<String, Object>();
    keys.put("name", name);
    keys.put("kind", location.kind());
    keys.putAll(
        new TreeMap<>(
            switch (location) {
              case LocalLvm local -> Map.of("sudo", local.sudo());
              case RemoteLvm remote -> Map.of("ssh", remote.destination(), "sudo", remote.sudo());
              case LumeoPool pool -> Map.of("directory", pool.directory().toString());
              case RemotePool pool -> pool.keys();
              case DriverLocation provided -> provided.options();
            }));
    return keys;
  }

  private static ConfigTaggedUnionType<HostSettings> kinds() {
    var sections = new LinkedHashMap<String, ConfigSection<? extends HostSettings>>();
    sections.put(
        "lvm",
        section("lvm", "The volume groups of a machine")
            .optional(
                "ssh",
                ConfigScalarTypes.SSH_DESTINATION,
                "the SSH destination; omit it for this machine")
            .withDefault(
                "deadline",
                ConfigScalarTypes.duration("1s", "1d"),
                "2m",
                "the timeout of each command")
            .withDefault(
                "sudo",
                ConfigScalarTypes.BOOLEAN,
                "false",
                "whether to run commands through 'sudo -n'; the sudo rule must allow env")
            .computed("destination", values -> values.get("ssh", String.class))
            .computed(
                "location",
                values ->
                    values.has("ssh")
                        ? values.bind(RemoteLvm.class)
                        : values.bind(LocalLvm.class)));
    sections.put(
        "pool",
        section("pool", "A Lumeo pool")
            .required("directory", ConfigScalarTypes.PATH, "the directory of the pool's files")
            .optional(
                "ssh",
                ConfigScalarTypes.SSH_DESTINATION,
                "the SSH destination of its machine; omit it for this machine")
            .withDefault(
                "deadline",
                ConfigScalarTypes.duration("1s", "1d"),
                "2m",
                "the timeout of each query over SSH")
            .withDefault(
                "sudo",
                ConfigScalarTypes.BOOLEAN,
                "false",
                "whether to run Lumeo through 'sudo -n' on that machine")
            .withDefault(
                "bandwidth",
                BandwidthSchedule.TYPE,
                "off",
                "the limit for transfers to and from that machine, by this machine's time of day")
            .computed("destination", values -> values.get("ssh", String.class))
            .computed(
                "location",
                values ->
                    values.has("ssh")
                        ? values.bind(RemotePool.class)
                        : values.bind(LumeoPool.class))
            .withCheck(values ->
                values.forbid(
                    values.has("ssh") ? List.of() : List.of("deadline", "sudo", "bandwidth"),
                    "applies only to a pool on another machine; add 'ssh', or remove it")));
    var drivers = new ArrayList<StorageDriver>();
    ServiceLoader.load(StorageDriver.class).forEach(drivers::add);
    drivers.sort(Comparator.comparing(StorageDriver::kind)); // whatever the class path's order
    for (var driver : drivers) {
      if (sections.putIfAbsent(driver.kind(), section(driver)) != null) {
        throw new IllegalStateException(
            "two storage drivers are of kind '%s'; remove one of them".formatted(driver.kind()));
      }
    }
    return new ConfigTaggedUnionType<>(sections);
  }

  private static ConfigSection<HostSettings> section(String kind, String description) {
    return ConfigSection.of(HostSettings.class, kind + "Host", description)
        .required(
            "name",
            ConfigScalarTypes.declaration(
                ConfigParseContext.Namespace.HOST, ConfigScalarTypes.NAME),
            "the system name, used by other sections")
        .required("kind", ConfigScalarTypes.kind(kind), "the storage system type");
  }

  private static ConfigSection<HostSettings> section(StorageDriver driver) {
    var section = section(driver.kind(), "A system of kind " + driver.kind());
    var options = new TreeMap<>(driver.options());
    options.forEach(
        (key, description) -> section.optional(key, ConfigScalarTypes.TEXT, description));
    return section.computed(
        "location",
        values -> {
          var given = new HashMap<String, String>();
          options.keySet().stream()
              .filter(values::has)
              .forEach(key -> given.put(key, values.get(key, String.class)));
          return new DriverLocation(driver, Map.copyOf(given));
        });
  }
}
