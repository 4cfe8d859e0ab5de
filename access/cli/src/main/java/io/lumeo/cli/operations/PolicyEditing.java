package io.lumeo.cli.operations;

import io.lumeo.agent.runs.NextRun;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RetentionRun;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.PolicyChange;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.Selector;
import io.lumeo.configuration.SourceText;
import io.lumeo.storage.Address;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Edits the policies of a configuration for the command line, and puts the result in force.
record PolicyEditing(OperationsSession session, ConfigurationChange options) {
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
    var editor = editor();
    var former =
        RetentionRun.formerPolicies(selection.systems(), editor.configuration().policyIds());
    var id = name == null ? editor.freeId(change, former) : name;
    return apply("add", id, editor, editor.add(id, change, former));
  }

  int set(String id, List<Address> volumes, PolicyOptions settings)
      throws StorageFailure, IOException {
    var change = settings.change(select(volumes).selectors());
    if (change.equals(new PolicyChange(List.of(), null, null, null, null, Map.of(), null))) {
      throw new StorageException.InvalidArgument(
          "say what is to change, such as --daily or --keep 48");
    }
    var editor = editor();
    return apply("change", id, editor, editor.change(id, change));
  }

  int pause(String id, boolean paused) throws StorageFailure, IOException {
    var editor = editor();
    var sources =
        editor.configuration().policy(id).enabled() == paused
            ? editor.change(id, PolicyChange.pause(paused))
            : editor.sources();
    return apply(paused ? "pause" : "resume", id, editor, sources);
  }

  int remove(String id, boolean yes) throws StorageFailure, IOException {
    var editor = editor();
    var sources = editor.remove(id);
    if (!options.dryRun) {
      session
          .console()
          .requireConsent(yes, "policy '%s' will be removed; %s".formatted(id, leftBehind(id)));
    }
    return apply("remove", id, editor, sources);
  }

  private static String leftBehind(String id) {
    return "the snapshots it has taken stay until 'lumeo snapshot prune %s' deletes them"
        .formatted(id);
  }

  private record Selection(List<Selector> selectors, List<Inventory> systems) {}

  /// Resolves the addresses, and makes their configuration the one that is edited.
  private Selection select(List<Address> volumes) throws StorageFailure, IOException {
    var around = session.surroundings();
    var given = options.choice;
    var selectors = new ArrayList<Selector>();
    var systems = new ArrayList<Inventory>();
    Path first = null;
    for (var address : volumes) {
      options.choice = given.forSystem(address.system(), around);
      var file = session.file(options);
      var path = file.path().toAbsolutePath().normalize();
      if (first != null && !first.equals(path)) {
        throw new StorageException.InvalidArgument(
            "%s belongs to another configuration than %s; give it a policy of its own"
                .formatted(address.quoted(), volumes.getFirst().quoted()));
      }
      first = path;
      var configuration = file.read();
      var host = options.choice.host(address.system(), configuration, around);
      var system = new ConfiguredHosts(around).setup(host, configuration.state(), false).system();
      var names = new NameResolver(system.outline(), address.system());
      selectors.add(PolicyEditor.selector(names, address.path()));
      systems.add(names.inventory());
    }
    return new Selection(selectors, systems);
  }

  private PolicyEditor editor() throws IOException {
    var file = session.file(options);
    var sources = file.sources();
    return new PolicyEditor(sources, new ConfigurationActivation(session, file).valid(sources));
  }

  private int apply(String verb, String id, PolicyEditor editor, List<SourceText> sources)
      throws StorageFailure, IOException {
    var file = session.file(options);
    var configuration = new ConfigurationActivation(session, file).valid(sources);
    var what = "%s policy '%s'".formatted(verb, id);
    if (options.dryRun) {
      return session.printer(options).would(what);
    }
    var version =
        new ConfigurationActivation(session, file.written())
            .replace(editor.sources(), sources, options.reason.isEmpty() ? what : options.reason);
    session.printer(options).done(sentence(id, configuration), new Changed(id, version.number()));
    return ExitCode.OK.code();
  }

  private String sentence(String id, Configuration configuration)
      throws StorageFailure, IOException {
    if (!configuration.policyIds().contains(id)) {
      return "policy '%s' is removed; %s".formatted(id, leftBehind(id));
    }
    var terms = ResolvedPolicy.of(configuration.policy(id));
    if (!terms.settings().enabled()) {
      return "policy '%s' is paused: it takes and deletes no snapshots".formatted(id);
    }
    var around = session.surroundings();
    var next = NextRun.of(id, terms.timetable(), around.time().instant(), 1).getFirst().due();
    var agent = new RunningAgent(around.statePlace(configuration), around.connections());
    return "policy '%s' takes snapshots %s and keeps %s; %s"
        .formatted(
            id,
            terms.settings().timetable().schedule().replaceFirst("^@", ""),
            String.join(", ", PolicyWords.keeps(terms)),
            agent.id().isPresent()
                ? "the next at " + next.truncatedTo(ChronoUnit.SECONDS)
                : "it begins when 'lumeo up', 'lumeo serve' or 'lumeo agent' runs");
  }
}
