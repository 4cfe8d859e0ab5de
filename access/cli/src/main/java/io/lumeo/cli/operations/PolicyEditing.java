package io.lumeo.cli.operations;

import io.lumeo.agent.runs.NextRun;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RetentionRun;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.HostSettings;
import io.lumeo.configuration.PolicyChange;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.Selector;
import io.lumeo.configuration.SourceText;
import io.lumeo.service.config.ConfigurationActivation;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.PoolConfiguration;
import io.lumeo.service.local.ConfiguredHosts;
import io.lumeo.storage.Address;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Edits the policies of a configuration for the command line, and puts the result in force.
record PolicyEditing(OperationsSession session, EditOptions options) {
  /// The result of a change, for programs.
  ///
  /// @param version of the configuration that is in force now
  public record Changed(String policy, int version) {}

  int add(@Nullable String name, List<Address> volumes, PolicyOptions settings)
      throws StorageFailure, IOException {
    if (settings.change(List.of()).schedule() == null) {
      throw new StorageException.InvalidArgument(
          "say when with --hourly, --daily, --weekly or --schedule CRON");
    }
    var selection = select(volumes);
    var change = settings.change(selection.selectors());
    var editor = editor(selection.file());
    var former =
        RetentionRun.formerPolicies(selection.systems(), editor.configuration().policyIds());
    var id = name == null ? editor.freeId(change, former) : name;
    return apply("add", id, selection.file(), editor, editor.add(id, change, former));
  }

  int set(String id, List<Address> volumes, PolicyOptions settings)
      throws StorageFailure, IOException {
    var selection = select(volumes);
    var change = settings.change(selection.selectors());
    if (change.equals(new PolicyChange(List.of(), null, null, null, null, Map.of(), null))) {
      throw new StorageException.InvalidArgument(
          "say what is to change, such as --daily or --keep 48");
    }
    var editor = editor(selection.file());
    return apply("change", id, selection.file(), editor, editor.change(id, change));
  }

  int pause(String id, boolean paused) throws StorageFailure, IOException {
    var file = session.file(options);
    var editor = editor(file);
    var sources =
        editor.configuration().policy(id).enabled() == paused
            ? editor.change(id, PolicyChange.pause(paused))
            : editor.sources();
    return apply(paused ? "pause" : "resume", id, file, editor, sources);
  }

  int remove(String id, boolean yes) throws StorageFailure, IOException {
    var file = session.file(options);
    var editor = editor(file);
    var sources = editor.remove(id);
    if (!options.dryRun) {
      session
          .console()
          .requireConsent(yes, "policy '%s' will be removed; %s".formatted(id, leftBehind(id)));
    }
    return apply("remove", id, file, editor, sources);
  }

  private static String leftBehind(String id) {
    return "the snapshots it has taken stay until 'lumeo snapshot prune %s' deletes them"
        .formatted(id);
  }

  private record Selection(
      ConfigurationFile file, List<Selector> selectors, List<Inventory> systems) {}

  /// Resolves the addresses. All of them must belong to one configuration.
  private Selection select(List<Address> volumes) throws StorageFailure, IOException {
    var selectors = new ArrayList<Selector>();
    var systems = new ArrayList<Inventory>();
    ConfigurationFile first = null;
    for (var address : volumes) {
      var file = fileOf(address.system());
      if (first != null && !absolute(first).equals(absolute(file))) {
        throw new StorageException.InvalidArgument(
            "%s belongs to another configuration than %s; give it a policy of its own"
                .formatted(address.quoted(), volumes.getFirst().quoted()));
      }
      first = file;
      if (!file.isUnwritten() && Files.notExists(file.path()) && pool(address.system()).isEmpty()) {
        throw file.missing(new ConfiguredHosts(session.environment()).firstEntry(address.system()));
      }
      var names = names(address.system(), file.read());
      selectors.add(PolicyEditor.selector(names, address.path()));
      systems.add(names.inventory());
    }
    return new Selection(first == null ? session.file(options) : first, selectors, systems);
  }

  /// The configuration that has the SYSTEM of an address.
  ConfigurationFile fileOf(String system) throws IOException {
    return ConfigurationFile.chosen(namedFile(system), directory(system), session.environment());
  }

  /// Its host there.
  HostSettings hostOf(String system, Configuration configuration) throws IOException {
    if (isHostName(system)) {
      new ConfiguredHosts(session.environment())
          .checkNotOnlyFound(system, configuration.hosts(), fileOf(system).path());
    }
    return host(system, pool(system), configuration);
  }

  /// What that host holds.
  NameResolver names(String system, Configuration configuration)
      throws StorageFailure, IOException {
    var host = hostOf(system, configuration);
    var setup =
        new ConfiguredHosts(session.environment()).setup(host, configuration.state(), false);
    var name = system.isEmpty() ? pool(system).map(Address::systemOf).orElse(host.name()) : system;
    return new NameResolver(setup.system().outline(), system, name);
  }

  private Optional<Path> pool(String system) throws IOException {
    return ConfigurationFile.chosenPool(
        namedFile(system), directory(system), session.environment());
  }

  private Optional<Path> directory(String system) {
    return Address.folderOf(system).or(options::directory);
  }

  private static Path absolute(ConfigurationFile file) {
    return file.path().toAbsolutePath().normalize();
  }

  private static boolean isHostName(String system) {
    return !system.isEmpty() && Address.folderOf(system).isEmpty();
  }

  /// As in [SystemLocator], a host of the usual configuration comes before one of a pool's.
  private @Nullable Path namedFile(String system) throws IOException {
    var named = options.configuration();
    if (!isHostName(system)) {
      return named;
    }
    var usual =
        Files.exists(ConfigurationFile.of(named, session.environment()).path())
            ? ConfigurationFile.ifThere(named, session.environment())
            : Optional.<Configuration>empty();
    var hosts = usual.map(Configuration::hosts).orElse(List.of());
    return system.equals("local") || hosts.contains(ConfiguredHosts.settings(system, hosts))
        ? ConfigurationFile.of(named, session.environment()).path()
        : named;
  }

  /// The configured host of an address: the one it names, else the pool of the folder, else this
  /// host, else the only one there is.
  private static HostSettings host(String system, Optional<Path> pool, Configuration configuration)
      throws IOException {
    if (!isHostName(system) && pool.isPresent()) {
      return PoolConfiguration.requireHost(configuration, pool.get());
    }
    var name = isHostName(system) ? system : null;
    var meant = ConfiguredHosts.settings(name, configuration.hosts());
    if (configuration.hosts().contains(meant)) {
      return meant;
    }
    var candidates = ConfiguredHosts.called(name, configuration.hosts());
    if (candidates.size() != 1) {
      throw new StorageException.InvalidArgument(
          "the configuration has %d hosts; say which is meant, as in HOST:NAME"
              .formatted(candidates.size()));
    }
    return candidates.getFirst();
  }

  static PolicyEditor editor(ConfigurationFile file) throws IOException {
    var sources = file.sources();
    return new PolicyEditor(sources, file.parse(sources));
  }

  private int apply(
      String verb, String id, ConfigurationFile file, PolicyEditor editor, List<SourceText> sources)
      throws StorageFailure, IOException {
    var configuration = file.parse(sources);
    var what = "%s policy '%s'".formatted(verb, id);
    if (options.dryRun) {
      return session.printer(options).would(what);
    }
    var version = activate(file, editor, sources, what);
    session
        .printer(options)
        .done(sentence(verb, id, configuration), new Changed(id, version.number()));
    return ExitCode.OK.code();
  }

  /// Puts the files in force that `editor` has made.
  ///
  /// @param what the reason, if the options give none
  ConfigurationHistory.Version activate(
      ConfigurationFile file, PolicyEditor editor, List<SourceText> sources, String what)
      throws IOException {
    return new ConfigurationActivation(session.environment(), file.written())
        .replace(editor.sources(), sources, options.reason.isEmpty() ? what : options.reason);
  }

  private String sentence(String verb, String id, Configuration configuration)
      throws StorageFailure, IOException {
    if (!configuration.policyIds().contains(id)) {
      return "policy '%s' is removed; %s".formatted(id, leftBehind(id));
    }
    var terms = ResolvedPolicy.of(configuration.policy(id));
    var schedule = terms.settings().timetable().schedule().replaceFirst("^@", "");
    var keeps = String.join(", ", PolicyWords.keeps(terms));
    if (!terms.settings().enabled()) {
      return verb.equals("change")
          ? "policy '%s' is changed and stays paused; once resumed it takes snapshots %s and keeps %s"
              .formatted(id, schedule, keeps)
          : "policy '%s' is paused: it takes and deletes no snapshots".formatted(id);
    }
    var next = NextRun.of(id, terms.timetable(), session.now(), 1).getFirst().due();
    return "policy '%s' takes snapshots %s and keeps %s; %s"
        .formatted(
            id,
            schedule,
            keeps,
            session.environment().agentOf(configuration).isPresent()
                ? "the next at " + next.truncatedTo(ChronoUnit.SECONDS)
                : "it begins when 'lumeo up', 'lumeo serve' or 'lumeo agent' runs");
  }
}
