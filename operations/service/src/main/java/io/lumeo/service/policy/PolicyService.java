package io.lumeo.service.policy;

import io.lumeo.agent.runs.PolicyStatus;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RetentionRun;
import io.lumeo.agent.runs.UpcomingPolicyRun;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.PolicyChange;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.problem.SystemLabels;
import io.lumeo.service.ConfigurationStore;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.EffectAuthorizer;
import io.lumeo.service.config.ConfigurationChecker;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Describes and edits snapshot policies. An edit is activated immediately; its `reason` goes into
/// the configuration history and may be empty.
public record PolicyService(ServiceContext context) {

  /// A summary of a policy.
  ///
  /// @param volumes the number of selected volumes on all hosts at the last evaluation; null if
  ///   there was none
  /// @param next when the next run is due
  /// @param last when the last run started on any host; null if it never ran
  /// @param copied the time up to which all snapshots are replicated; null if none is
  /// @param backupsFailing whether a backup, or its verification, prune or drill, has an open
  ///   problem
  /// @param lastBackup the time of its newest good backup in the repository that is furthest
  ///   behind; null if one has none
  public record PolicySummary(
      String id,
      String title,
      boolean enabled,
      String schedule,
      String zone,
      @Nullable Integer volumes,
      Instant next,
      @Nullable Instant last,
      @Nullable String lastResult,
      @Nullable Instant copied,
      boolean backupsFailing,
      @Nullable Instant lastBackup) {}

  /// All settings of a policy.
  public record PolicyDetails(
      String id,
      String title,
      boolean enabled,
      String schedule,
      String zone,
      long jitterSeconds,
      @Nullable Long catchUpSeconds,
      List<String> volumes,
      List<String> except,
      boolean together,
      List<String> keeps,
      String snapshots,
      @Nullable String minimumFree,
      List<String> hooks,
      @Nullable String verification,
      List<String> copies,
      List<String> backups,
      Instant next) {}

  /// The result of an edit.
  ///
  /// @param action such as `add policy 'photos'`
  /// @param details of the policy afterwards; null if it is removed
  /// @param backupRetention its rules by the name of the repository
  /// @param version of the active configuration; 0 in a dry run
  /// @param hasAgent whether an agent runs the policies; false in a dry run
  /// @param warnings about the repositories that the edit has added
  public record PolicyEditResult(
      String policy,
      String action,
      @Nullable PolicyDetails details,
      Map<String, List<String>> backupRetention,
      int version,
      boolean hasAgent,
      List<Message> warnings) {}

  /// The files after an edit of one policy.
  public record EditedSources(String verb, String policy, List<ConfigSourceFile> sources) {}

  /// An edit of the current files.
  @FunctionalInterface
  public interface PolicyEdit {
    /// Applies the edit.
    ///
    /// @throws IOException if the caller declines or lacks permission
    EditedSources of(PolicyEditor editor) throws IOException;
  }

  /// Lists the policies.
  public List<PolicySummary> list() throws IOException {
    var configuration = context.configuration();
    var backups = new BackupCatalog(configuration.state(), context::warn).read().lastBackups();
    return context.withState(
        configuration,
        "runs",
        state ->
            configuration.policies().stream()
                .map(policy -> summary(policy, status(state, configuration, policy), backups))
                .toList());
  }

  /// Describes a policy.
  ///
  /// @throws StorageException if it does not exist
  public PolicyDetails details(String id) throws IOException {
    return details(context.configuration(), id, status(id));
  }

  /// The settings of a policy's backups.
  ///
  /// @throws StorageException if the policy does not exist
  public List<BackupSettings> backups(String id) throws IOException {
    return context.configuration().policy(id).backups();
  }

  /// The labels of the systems that policies can name.
  public SystemLabels systemLabels() throws IOException {
    return HostSettings.labels(context.configuration().hosts());
  }

  /// The last run and the state of the copies.
  ///
  /// @throws StorageException if the policy does not exist
  public PolicyStatus status(String id) throws IOException {
    var configuration = context.configuration();
    var policy = configuration.policy(id);
    return context.withState(configuration, "runs", state -> status(state, configuration, policy));
  }

  /// The next `count` runs of one policy, or of each enabled one, the soonest first.
  ///
  /// @throws StorageException if the policy does not exist
  public List<UpcomingPolicyRun> nextRuns(@Nullable String id, int count) throws IOException {
    var configuration = context.configuration();
    var all =
        id == null
            ? configuration.policies().stream()
                .filter(policy -> policy.enabled())
                .map(ResolvedPolicy::of)
                .toList()
            : List.of(find(configuration, id));
    var now = context.now();
    var runs = new ArrayList<UpcomingPolicyRun>();
    all.forEach(resolved ->
        runs.addAll(UpcomingPolicyRun.of(resolved.id(), resolved.timetable(), now, count)));
    runs.sort(
        Comparator.comparing(UpcomingPolicyRun::due).thenComparing(UpcomingPolicyRun::policy));
    return runs;
  }

  /// Adds a policy.
  ///
  /// @param id null to derive it from the first volume
  /// @param volumes addresses or patterns, all in one configuration
  /// @throws StorageException if a volume does not exist or the ID is in use
  public PolicyEditResult add(
      @Nullable String id, List<StorageAddress> volumes, PolicyChange settings, String reason)
      throws IOException {
    var selection = select(volumes, settings);
    return edit(
        selection.store(),
        reason,
        editor -> {
          var former =
              RetentionRun.formerPolicies(selection.systems(), editor.configuration().policyIds());
          var name = id == null ? editor.generateId(selection.change(), former) : id;
          return new EditedSources(
              "add",
              name,
              editor.add(name, selection.change().orInZone(ZoneId.systemDefault()), former));
        });
  }

  /// Changes a policy.
  ///
  /// @param volumes empty to keep its volumes
  /// @throws StorageException if the policy or a volume does not exist
  public PolicyEditResult change(
      String id, List<StorageAddress> volumes, PolicyChange settings, String reason)
      throws IOException {
    var selection = select(volumes, settings);
    return edit(
        selection.store(),
        reason,
        editor -> new EditedSources("change", id, editor.change(id, selection.change())));
  }

  /// Pauses or resumes a policy. Idempotent.
  ///
  /// @throws StorageException if the policy does not exist
  public PolicyEditResult pause(String id, boolean paused, String reason) throws IOException {
    return edit(
        context.configurationStore(""),
        reason,
        editor -> {
          boolean differs = editor.configuration().policy(id).enabled() == paused;
          var sources = differs ? editor.change(id, PolicyChange.pause(paused)) : editor.sources();
          return new EditedSources(paused ? "pause" : "resume", id, sources);
        });
  }

  /// Removes a policy, after confirmation. Its snapshots stay.
  ///
  /// @throws StorageException if the policy does not exist
  public PolicyEditResult remove(String id, String reason) throws IOException {
    return edit(
        context.configurationStore(""),
        reason,
        editor -> {
          var sources = editor.remove(id);
          context.confirm("policy '%s' will be removed; %s".formatted(id, pruneRemedy(id).text()));
          return new EditedSources("remove", id, sources);
        });
  }

  /// How to delete the snapshots of a removed policy.
  public static Remedy pruneRemedy(String id) {
    return RemedyAction.PRUNE_SNAPSHOTS
        .of(id)
        .withInstruction("its snapshots will remain until you delete them with '{command}'");
  }

  /// Validates an edit and, unless this is a dry run, activates it.
  public PolicyEditResult edit(ConfigurationStore store, String reason, PolicyEdit edit)
      throws IOException {
    synchronized (store.monitor()) {
      var editor = store.editor();
      var edited = edit.of(editor);
      var id = edited.policy();
      var after = store.parse(edited.sources());
      new EffectAuthorizer(context).authorize(editor.configuration(), after);
      new ConfigurationChecker(context)
          .checkEdit(editor.configuration(), after)
          .forEach(context::warn);
      var action = "%s policy '%s'".formatted(edited.verb(), id);
      var details = after.policyIds().contains(id) ? details(after, id, PolicyStatus.NONE) : null;
      var retention = new LinkedHashMap<String, List<String>>();
      var warnings = List.<Message>of();
      if (details != null) {
        after
            .policy(id)
            .backups()
            .forEach(one -> retention.put(one.name(), one.retention().describe()));
        warnings = checkNewRepositories(id, editor.configuration(), after);
      }
      if (context.dryRun()) {
        return new PolicyEditResult(id, action, details, retention, 0, false, warnings);
      }
      var version =
          store.replace(editor.sources(), edited.sources(), reason.isEmpty() ? action : reason);
      return new PolicyEditResult(
          id, action, details, retention, version.number(), context.hasAgent(after), warnings);
    }
  }

  private List<Message> checkNewRepositories(
      String policy, Configuration before, Configuration after) throws StorageException {
    var known =
        before.policyIds().contains(policy) ? repositoriesOf(policy, before) : List.<String>of();
    var resolved = ResolvedPolicy.of(after.policy(policy));
    Function<Inventory, Set<String>> pools =
        inventory ->
            resolved.volumes(inventory.system(), inventory).stream()
                .map(Volume::pool)
                .collect(Collectors.toSet());
    var warnings = new ArrayList<Message>();
    for (var address : repositoriesOf(policy, after)) {
      if (!known.contains(address)) {
        new RepositoryPlacementCheck(context).check(address, pools).ifPresent(warnings::add);
      }
    }
    return warnings;
  }

  private static List<String> repositoriesOf(String policy, Configuration configuration)
      throws StorageException {
    return configuration.policy(policy).backups().stream()
        .map(one -> one.repository().address())
        .toList();
  }

  private record ResolvedVolumes(
      ConfigurationStore store, PolicyChange change, List<Inventory> systems) {}

  private ResolvedVolumes select(List<StorageAddress> volumes, PolicyChange settings)
      throws IOException {
    var store = context.configurationStore(volumes.isEmpty() ? "" : volumes.getFirst().system());
    var selectors = new ArrayList<VolumeSelector>();
    var systems = new HashMap<String, VolumeNameResolver>();
    for (var address : volumes) {
      var names = systems.get(address.system());
      if (names == null) {
        if (!context.configurationStore(address.system()).path().equals(store.path())) {
          throw new StorageException.InvalidArgument(
              "%s and %s belong to different configurations; create a separate policy for each"
                  .formatted(address.quoted(), volumes.getFirst().quoted()));
        }
        names = context.readConfigured(address.system());
        systems.put(address.system(), names);
      }
      try {
        selectors.add(PolicyEditor.selector(names, address.path()));
      } catch (IllegalArgumentException e) {
        throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
      }
    }
    var change = settings.withVolumes(selectors);
    return new ResolvedVolumes(
        store, change, systems.values().stream().map(VolumeNameResolver::inventory).toList());
  }

  private static PolicyStatus status(
      Optional<StateDatabase> state, Configuration configuration, PolicySettings policy) {
    return state
        .map(database -> PolicyStatus.of(database, configuration, policy))
        .orElse(PolicyStatus.NONE);
  }

  private PolicyDetails details(Configuration configuration, String id, PolicyStatus status)
      throws StorageException {
    var resolved = find(configuration, id);
    var labels = HostSettings.labels(configuration.hosts());
    var settings = resolved.settings();
    return new PolicyDetails(
        settings.id(),
        settings.title(),
        settings.enabled(),
        settings.timetable().schedule(),
        settings.timetable().zone().getId(),
        settings.timetable().jitter().toSeconds(),
        settings.timetable().catchUp().map(Duration::toSeconds).orElse(null),
        format(settings.volumes()),
        format(settings.except()),
        settings.together(),
        resolved.retention().describe(),
        JsonRecordMapper.enumName(settings.snapshot().kind()),
        settings.minimumFree().map(PolicyFormatter::minimumFree).orElse(null),
        PolicyFormatter.hooks(settings),
        settings.verification().map(PolicyFormatter::verification).orElse(null),
        PolicyFormatter.copies(settings, status.copies(), labels),
        PolicyFormatter.backups(settings, status.backups(), labels),
        nextRun(resolved));
  }

  private PolicySummary summary(
      PolicySettings policy, PolicyStatus status, List<BackupCatalog.LastBackup> lastBackups) {
    var last = status.lastRun();
    return new PolicySummary(
        policy.id(),
        policy.title(),
        policy.enabled(),
        policy.timetable().schedule(),
        policy.timetable().zone().getId(),
        status.volumes(),
        nextRun(ResolvedPolicy.of(policy)).truncatedTo(ChronoUnit.SECONDS),
        last == null ? null : last.at().truncatedTo(ChronoUnit.SECONDS),
        last == null
            ? null
            : last.result() == null ? "running" : JsonRecordMapper.enumName(last.result()),
        status.copiedUpTo().map(upTo -> upTo.truncatedTo(ChronoUnit.SECONDS)).orElse(null),
        status.backups().stream().anyMatch(backups -> !backups.failures().isEmpty()),
        lastBackup(policy, lastBackups));
  }

  private static @Nullable Instant lastBackup(
      PolicySettings policy, List<BackupCatalog.LastBackup> lastBackups) {
    var newest =
        policy.backups().stream()
            .flatMap(repository ->
                lastBackups.stream()
                    .filter(backup -> backup.destination().equals(repository.id()))
                    .map(backup -> backup.takenAt().truncatedTo(ChronoUnit.SECONDS))
                    .max(Comparator.naturalOrder())
                    .stream())
            .toList();
    return newest.isEmpty() || newest.size() < policy.backups().size()
        ? null
        : Collections.min(newest);
  }

  private Instant nextRun(ResolvedPolicy resolved) {
    return UpcomingPolicyRun.of(resolved.id(), resolved.timetable(), context.now(), 1)
        .getFirst()
        .due();
  }

  private static List<String> format(List<VolumeSelector> selectors) {
    return selectors.stream().map(VolumeSelector::toString).toList();
  }

  private static ResolvedPolicy find(Configuration configuration, String id)
      throws StorageException {
    return ResolvedPolicy.of(configuration.policy(id));
  }
}
