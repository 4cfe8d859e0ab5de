package io.lumeo.configuration;

import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.MigrationSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.RetentionKeys;
import io.lumeo.configuration.settings.Selector;
import io.lumeo.configuration.syntax.SourceText;
import io.lumeo.configuration.syntax.YamlEditor;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Adds, updates and removes policies in the configuration files. A policy is edited in the file
/// that defines it; new policies go to a dedicated file.
///
/// Each edit returns the new files, which the caller validates and applies.
///
/// @param configuration the parsed form of `sources`
public record PolicyEditor(List<SourceText> sources, Configuration configuration) {
  private static final String FILE = "conf.d/policies.yaml";
  private static final String HEAD = "# Written by the command line and the console.\npolicies:";
  private static final List<Object> POLICIES = List.of("policies");
  private static final Map<String, Integer> USUALLY_KEPT =
      Map.of("@hourly", 24, "@daily", 7, "@weekly", 4);

  /// Returns the selector for a volume or a pattern such as `vg0/db-*`; an empty name selects all
  /// volumes.
  ///
  /// @param names the resolver of the system under its configured name
  /// @throws StorageSystemException if the volume cannot be resolved
  public static Selector selector(VolumeNameResolver names, String volume) throws StorageSystemException {
    if (volume.isEmpty()) {
      return selector(names, "*");
    }
    var isPattern = volume.contains("*") || volume.contains("?");
    var path = isPattern ? volume : names.inventory().nameOf(names.volume(volume));
    int slash = path.lastIndexOf('/');
    return new Selector(
        new Glob(names.inventory().system()),
        slash < 0 ? Glob.ANY : new Glob(path.substring(0, slash)),
        new Glob(path.substring(slash + 1)),
        List.of());
  }

  /// Derives an id for a new policy from its first volume or pool. Appends the schedule if the id
  /// is taken, and a number if snapshots of a removed policy still use it.
  ///
  /// @param former as for [#add]
  public String freeId(PolicyChange wanted, Set<String> former) {
    var first = wanted.volumes().getFirst();
    var plain = plain(first.name()).isEmpty() ? plain(first.pool()) : plain(first.name());
    var id = plain.isEmpty() ? "all" : plain.substring(0, Math.min(plain.length(), 50));
    var schedule = String.valueOf(wanted.schedule());
    var usual =
        find(id).isEmpty() || !USUALLY_KEPT.containsKey(schedule)
            ? id
            : id + "-" + schedule.substring(1);
    var free = usual;
    for (int n = 2; former.contains(free) || (n > 2 && find(free).isPresent()); n++) {
      free = usual + "-" + n;
    }
    return free;
  }

  private static String plain(Glob pattern) {
    var name = pattern.text().toLowerCase(Locale.ROOT);
    return name.replaceAll("[^a-z0-9._-]", "").replaceAll("^[._-]+|[._-]+$", "");
  }

  /// The files with a new policy, which needs volumes and a schedule.
  ///
  /// @param former the ids of removed policies whose snapshots remain. A policy knows its snapshots
  ///   by its id, so a new one with such an id would delete them
  /// @throws StorageSystemException.Refused if the id is taken, or a policy does the same already
  public List<SourceText> add(String id, PolicyChange wanted, Set<String> former)
      throws StorageSystemException {
    var schedule = Objects.requireNonNull(wanted.schedule());
    for (var other : configuration.policies()) {
      if (other.migration().isEmpty()
          && other.volumes().equals(wanted.volumes())
          && other.timetable().schedule().equals(schedule)) {
        throw new StorageSystemException.Refused(
            "policy '%s' already has the same volumes and schedule; change that policy instead".formatted(other.id()));
      }
    }
    if (find(id).isPresent()) {
      throw new StorageSystemException.Refused(
          "policy '%s' already exists; change it, or choose another name".formatted(id));
    }
    if (former.contains(id)) {
      throw new StorageSystemException.Refused(
          ("snapshots of the removed policy '%s' still exist, and a new policy with that"
              + " name would delete them")
              .formatted(id),
          RemedyAction.PRUNE_SNAPSHOTS
              .of(id)
              .withInstruction("choose another name, or delete them first with '{command}'"));
    }
    var policy = new LinkedHashMap<String, Object>();
    policy.put("id", id);
    policy.putAll(settings(wanted));
    var keep =
        wanted.keep() == null && wanted.retention().isEmpty()
            ? USUALLY_KEPT.get(schedule)
            : wanted.keep();
    var defaults = RetentionKeys.of(RetentionKeys.SECTION.defaults(), "new", ZoneId.of("UTC"));
    var retention = retention(keep, wanted, defaults);
    if (!retention.isEmpty()) {
      policy.put("retention", retention);
    }
    return append(policy);
  }

  /// Adds the policy of a migration. It keeps few snapshots, since only the latest matters.
  ///
  /// @param to the destination host
  /// @param pool the destination pool; empty if the host has only one
  /// @throws StorageSystemException.Refused if the volume is already being migrated
  public List<SourceText> addMigration(
      String id, PolicyChange wanted, MigrationSettings migration, String to, Optional<String> pool)
      throws StorageSystemException {
    for (var other : configuration.policies()) {
      if (other.migration().filter(its -> its.volume().equals(migration.volume())).isPresent()) {
        throw new StorageSystemException.Refused(
            "the volume is already being migrated by %s; finish or cancel that migration first"
                .formatted(other.id()));
      }
    }
    var retention = new TreeMap<>(Map.of("last", 2, "daily", 0, "weekly", 0, "monthly", 0));
    var copies = new LinkedHashMap<String, Object>();
    copies.put("to", to);
    pool.ifPresent(name -> copies.put("pool", name));
    copies.put("retention", retention);
    var policy = new LinkedHashMap<String, Object>();
    policy.put("id", id);
    policy.putAll(settings(wanted));
    policy.put("retention", retention);
    policy.put("copies", List.of(copies));
    policy.put("migration", migration.keys());
    return append(policy);
  }

  private List<SourceText> append(Map<String, Object> policy) throws StorageSystemException {
    var file = sources.stream().filter(source -> source.file().equals(FILE)).findFirst();
    if (file.isPresent()) {
      return with(new YamlEditor(file.get()).append(POLICIES, policy).source());
    }
    var lines = String.join("\n    ", YamlEditor.entries(policy));
    return with(new SourceText(FILE, HEAD + "\n  - " + lines + "\n"));
  }

  /// Updates a policy.
  ///
  /// @throws StorageSystemException if the policy does not exist, the volume of a migration would change,
  ///     or the file cannot be edited safely
  public List<SourceText> change(String id, PolicyChange wanted) throws StorageSystemException {
    var policy = configuration.policy(id);
    if (policy.migration().isPresent()
        && !wanted.volumes().isEmpty()
        && !wanted.volumes().equals(policy.volumes())) {
      throw new StorageSystemException.Refused(
          "policy '%s' is a migration; its volume cannot be changed".formatted(id));
    }
    var retention = retention(wanted.keep(), wanted, policy.retention());
    var place = place(id);
    var file = place.file();
    for (var entry : settings(wanted).entrySet()) {
      file = file.set(List.of("policies", place.index(), entry.getKey()), entry.getValue());
    }
    for (var entry : retention.entrySet()) {
      file =
          file.set(
              List.of("policies", place.index(), "retention", entry.getKey()), entry.getValue());
    }
    return with(file.source());
  }

  /// The files without a policy. Its snapshots are not touched.
  ///
  /// @throws StorageSystemException.Refused for a migration, whose volume may be fenced
  public List<SourceText> remove(String id) throws StorageSystemException {
    if (configuration.policy(id).migration().isPresent()) {
      throw new StorageSystemException.Refused(
          "policy '%s' is a migration".formatted(id),
          RemedyAction.CANCEL_MIGRATION.of(id).withInstruction("cancel it: {command}"));
    }
    return without(id);
  }

  /// Removes any policy, including that of a finished migration.
  ///
  /// @throws StorageSystemException if the policy does not exist, or its file cannot be edited safely
  public List<SourceText> without(String id) throws StorageSystemException {
    var place = place(configuration.policy(id).id());
    var file = place.file().remove(POLICIES, place.index()).source();
    boolean isEmpty =
        file.file().equals(FILE) && file.text().replaceAll("\\s+\\[]\\s*$", "").equals(HEAD);
    return with(file).stream().filter(source -> !(isEmpty && source.equals(file))).toList();
  }

  private Optional<PolicySettings> find(String id) {
    return configuration.policies().stream().filter(each -> each.id().equals(id)).findFirst();
  }

  private static Map<String, Object> settings(PolicyChange wanted) {
    var keys = new LinkedHashMap<String, Object>();
    Optional.ofNullable(wanted.title()).ifPresent(title -> keys.put("title", title));
    if (!wanted.volumes().isEmpty()) {
      keys.put("volumes", wanted.volumes().stream().map(PolicyEditor::keys).toList());
    }
    Optional.ofNullable(wanted.schedule()).ifPresent(schedule -> keys.put("schedule", schedule));
    Optional.ofNullable(wanted.zone()).ifPresent(zone -> keys.put("zone", zone));
    Optional.ofNullable(wanted.paused()).ifPresent(paused -> keys.put("enabled", !paused));
    return keys;
  }

  private static Map<String, Object> keys(Selector selector) {
    var keys = new LinkedHashMap<String, Object>();
    keys.put("host", selector.host().text());
    keys.put("pool", selector.pool().text());
    keys.put("name", selector.name().text());
    return keys;
  }

  /// The keys under `retention:` that have to be written.
  private static Map<String, Object> retention(
      @Nullable Integer keep, PolicyChange wanted, RetentionPolicy now) {
    var keys = new LinkedHashMap<String, Object>();
    if (keep != null) {
      keys.put("last", keep);
      now.buckets().keySet().forEach(bucket -> keys.put(bucket.adverb(), 0));
      if (keep > 0 && keep < now.minimum()) {
        keys.put("minKeep", keep);
      }
    }
    keys.putAll(wanted.retention());
    return keys;
  }

  private record Location(YamlEditor file, int index) {}

  private Location place(String id) throws StorageSystemException.NotFound {
    for (var source : sources) {
      var file = new YamlEditor(source);
      if (file.get(POLICIES).orElse(null) instanceof List<?> policies) {
        for (int i = 0; i < policies.size(); i++) {
          if (policies.get(i) instanceof Map<?, ?> policy && id.equals(policy.get("id"))) {
            return new Location(file, i);
          }
        }
      }
    }
    throw new StorageSystemException.NotFound("no configuration file defines policy '%s'".formatted(id));
  }

  /// Returns the files in read order, with this one added or replaced.
  private List<SourceText> with(SourceText file) {
    var all = new ArrayList<>(sources);
    all.replaceAll(source -> source.file().equals(file.file()) ? file : source);
    if (!all.contains(file)) {
      all.add(file);
    }
    return Stream.concat(
            Stream.of(all.getFirst()),
            all.stream().skip(1).sorted(Comparator.comparing(SourceText::file)))
        .toList();
  }
}
