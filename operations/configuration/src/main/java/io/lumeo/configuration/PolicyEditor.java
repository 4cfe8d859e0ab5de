package io.lumeo.configuration;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.InvalidQuantityException;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.MigrationSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.RetentionConfigSection;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.configuration.syntax.ConfigErrorText;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.YamlEditor;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Adds, updates and removes policies in the configuration files. A policy is edited in the file
/// that defines it; new policies go to a dedicated file.
///
/// Each edit returns the new files, which the caller validates and applies.
///
/// @param configuration the parsed form of `sources`
public record PolicyEditor(List<ConfigSourceFile> sources, Configuration configuration) {
  private static final Map<String, Integer> DEFAULT_KEEP_COUNTS =
      Map.of("@hourly", 24, "@daily", 7, "@weekly", 4);

  /// Returns the selector for a volume or a pattern such as `vg0/db-*`; an empty name selects all
  /// volumes.
  ///
  /// @param names the resolver of the system under its configured name
  public static VolumeSelector selector(VolumeNameResolver names, String volume)
      throws StorageException {
    if (volume.isEmpty()) {
      return selector(names, "*");
    }
    var isPattern = volume.contains("*") || volume.contains("?");
    var path = isPattern ? volume : names.inventory().nameOf(names.volume(volume));
    int slash = path.lastIndexOf('/');
    return new VolumeSelector(
        new Glob(names.inventory().system()),
        slash < 0 ? Glob.ANY : new Glob(path.substring(0, slash)),
        new Glob(path.substring(slash + 1)),
        List.of());
  }

  /// Derives an id for a new policy from its first volume or pool. Appends the schedule if the id
  /// is taken, and a number if snapshots of a removed policy still use it.
  ///
  /// @param removedIds as for [#add]
  public String generateId(PolicyChange requested, Set<String> removedIds) {
    var first = requested.volumes().getFirst();
    var plain = plain(first.name()).isEmpty() ? plain(first.pool()) : plain(first.name());
    var id = plain.isEmpty() ? "all" : plain.substring(0, Math.min(plain.length(), 50));
    var schedule = String.valueOf(requested.schedule());
    var preferred =
        find(id).isEmpty() || !DEFAULT_KEEP_COUNTS.containsKey(schedule)
            ? id
            : id + "-" + schedule.substring(1);
    var free = preferred;
    for (int n = 2; removedIds.contains(free) || (n > 2 && find(free).isPresent()); n++) {
      free = preferred + "-" + n;
    }
    return free;
  }

  private static String plain(Glob pattern) {
    var name = pattern.text().toLowerCase(Locale.ROOT);
    return name.replaceAll("[^a-z0-9._-]", "").replaceAll("^[._-]+|[._-]+$", "");
  }

  /// The files with a new policy, which needs volumes and a schedule.
  ///
  /// @param removedIds the ids of removed policies whose snapshots remain. A policy knows its
  ///   snapshots by its id, so a new one with such an id would delete them
  /// @throws StorageException.Refused if the id is taken, or a policy does the same already
  public List<ConfigSourceFile> add(String id, PolicyChange requested, Set<String> removedIds)
      throws StorageException {
    var schedule = Objects.requireNonNull(requested.schedule());
    for (var other : configuration.policies()) {
      if (other.migration().isEmpty()
          && other.volumes().equals(requested.volumes())
          && other.timetable().schedule().equals(schedule)) {
        throw new StorageException.Refused(
            "policy '%s' already has the same volumes and schedule; change that policy instead"
                .formatted(other.id()));
      }
    }
    if (find(id).isPresent()) {
      throw new StorageException.Refused(
          "policy '%s' already exists; change it, or choose another name".formatted(id));
    }
    if (removedIds.contains(id)) {
      throw new StorageException.Refused(
          ("snapshots of the removed policy '%s' still exist, and a new policy with that"
                  + " name would delete them")
              .formatted(id),
          RemedyAction.PRUNE_SNAPSHOTS
              .of(id)
              .withInstruction("choose another name, or delete them first with '{command}'"));
    }
    var policy = new LinkedHashMap<String, Object>();
    policy.put("id", id);
    policy.putAll(settings(requested));
    if (requested.volumes().size() > 1) {
      policy.putIfAbsent("together", true);
    }
    var keep =
        requested.keep() == null
                && requested.retention().keySet().stream().allMatch("deletedVolumes"::equals)
            ? DEFAULT_KEEP_COUNTS.get(schedule)
            : requested.keep();
    var defaults =
        RetentionConfigSection.of(
            RetentionConfigSection.SECTION.defaults(), "new", ZoneId.of("UTC"));
    var retention = retention(keep, requested, defaults);
    if (!retention.isEmpty()) {
      policy.put("retention", retention);
    }
    if (!requested.snapshot().isEmpty()) {
      policy.put("snapshot", requested.snapshot());
    }
    if (requested.changesBackups()) {
      policy.put("backups", backups(requested, List.of()));
    }
    return policies().add(policy);
  }

  /// Adds the policy of a migration. It keeps few snapshots, since only the latest matters.
  ///
  /// @param to the destination host
  /// @param pool the destination pool; empty if the host has only one
  /// @throws StorageException.Refused if the volume is already being migrated
  public List<ConfigSourceFile> addMigration(
      String id,
      PolicyChange requested,
      MigrationSettings migration,
      String to,
      Optional<String> pool)
      throws StorageException {
    for (var other : configuration.policies()) {
      if (other.migration().filter(its -> its.volume().equals(migration.volume())).isPresent()) {
        throw new StorageException.Refused(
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
    policy.putAll(settings(requested));
    policy.put("retention", retention);
    policy.put("copies", List.of(copies));
    policy.put("migration", migration.keys());
    return policies().add(policy);
  }

  /// Updates a policy.
  ///
  /// @throws StorageException if the policy does not exist, the volume of a migration would change,
  ///   or the file cannot be edited safely
  public List<ConfigSourceFile> change(String id, PolicyChange requested) throws StorageException {
    var policy = configuration.policy(id);
    if (policy.migration().isPresent()
        && !requested.volumes().isEmpty()
        && !requested.volumes().equals(policy.volumes())) {
      throw new StorageException.Refused(
          "policy '%s' is a migration; its volume cannot be changed".formatted(id));
    }
    var retention = retention(requested.keep(), requested, policy.retention());
    var keys = settings(requested);
    retention.forEach((key, value) -> keys.put("retention." + key, value));
    requested.snapshot().forEach((key, value) -> keys.put("snapshot." + key, value));
    if (requested.changesBackups()) {
      keys.put(
          "backups",
          backups(
              requested,
              policies().get(id, "backups").orElse(null) instanceof List<?> present
                  ? present
                  : List.of()));
    }
    return policies().set(id, keys);
  }

  /// The files in which a policy replicates to a host.
  ///
  /// @param pool empty if the host has only one
  /// @param retention values by their keys under `retention:`; empty for the defaults
  /// @throws StorageException if the policy does not exist or replicates there already
  public List<ConfigSourceFile> addCopies(
      String id, HostSettings to, Optional<String> pool, Map<String, Object> retention)
      throws StorageException {
    if (configuration.policy(id).copies().stream().anyMatch(it -> it.to().equals(to.name()))) {
      throw new StorageException.AlreadyExists(
          "policy '%s' already replicates to %s".formatted(id, to.name()));
    }
    var entry = new LinkedHashMap<String, Object>(Map.of("to", to.name()));
    pool.ifPresent(name -> entry.put("pool", name));
    if (!retention.isEmpty()) {
      entry.put("retention", RetentionConfigSection.only(retention));
    }
    var all = copiesOf(id);
    all.add(entry);
    var edited = policies().set(id, Map.of("copies", all));
    return configuration.hosts().contains(to)
        ? edited
        : new ConfigListEditor(edited, "hosts", "name").add(to.keys());
  }

  /// The files in which a policy no longer replicates to a host. The copies stay.
  ///
  /// @throws StorageException if it does not replicate there, or is a migration
  public List<ConfigSourceFile> removeCopies(String id, String host) throws StorageException {
    var all = copiesOf(id);
    if (!all.removeIf(item -> item instanceof Map<?, ?> keys && host.equals(keys.get("to")))) {
      throw new StorageException.NotFound(
          "policy '%s' does not replicate to %s".formatted(id, ConfigErrorText.sanitize(host)));
    }
    return policies().set(id, Map.of("copies", all));
  }

  private List<Object> copiesOf(String id) throws StorageException {
    return new ArrayList<>(
        policies().get(configuration.policy(id).id(), "copies").orElse(null) instanceof List<?> all
            ? all
            : List.of());
  }

  /// The files without a policy. Its snapshots are not touched.
  ///
  /// @throws StorageException.Refused for a migration, whose volume may be fenced
  public List<ConfigSourceFile> remove(String id) throws StorageException {
    if (configuration.policy(id).migration().isPresent()) {
      throw new StorageException.Refused(
          "policy '%s' is a migration".formatted(id),
          RemedyAction.CANCEL_MIGRATION.of(id).withInstruction("cancel the migration: {command}"));
    }
    return forceRemove(id);
  }

  /// Removes any policy, including that of a finished migration.
  ///
  /// @throws StorageException if the policy does not exist, or its file cannot be edited safely
  public List<ConfigSourceFile> forceRemove(String id) throws StorageException {
    return policies().remove(configuration.policy(id).id());
  }

  /// The files in which the settings that select a volume by its exact name use its new name.
  ///
  /// @param path its `POOL/NAME`
  /// @param isUnique whether no other pool of the host has a volume with the old name
  /// @throws StorageException if a file cannot be edited safely
  public List<ConfigSourceFile> renameVolume(
      String host, String path, String newName, boolean isUnique) throws StorageException {
    int slash = path.lastIndexOf('/');
    var rename =
        new VolumeRenameEditor(
            host,
            path.substring(0, Math.max(0, slash)),
            path.substring(slash + 1),
            newName,
            configuration.hosts().size() == 1,
            isUnique);
    var edited = new ArrayList<ConfigSourceFile>();
    for (var source : sources) {
      edited.add(rename.edit(new YamlEditor(source)).source());
    }
    return edited;
  }

  private List<Object> backups(PolicyChange requested, List<?> present) throws StorageException {
    var all = new ArrayList<Object>(present);
    for (var name : requested.stoppedBackups()) {
      if (!all.removeIf(item -> item instanceof Map<?, ?> keys && name.equals(keys.get("name")))) {
        throw new StorageException.NotFound(
            "the policy does not back up to '%s'; check the name"
                .formatted(ConfigErrorText.sanitize(name)));
      }
    }
    for (var name : requested.backups()) {
      if (all.stream()
          .anyMatch(item -> item instanceof Map<?, ?> keys && name.equals(keys.get("name")))) {
        continue;
      }
      if (configuration.repositories().stream().noneMatch(named -> named.name().equals(name))) {
        throw new StorageException.NotFound(
            "no repository is named '%s'".formatted(ConfigErrorText.sanitize(name)),
            RemedyAction.ADD_REPOSITORY.of().withInstruction("add it with '{command}'"));
      }
      all.add(Map.of("name", name));
    }
    if (!requested.backupRetention().isEmpty()) {
      if (all.isEmpty()) {
        throw new StorageException.InvalidArgument(
            "these retention rules are for backups, and the policy makes none; specify a repository, or set the number of snapshots to keep instead");
      }
      all.replaceAll(item ->
          item instanceof Map<?, ?> keys
                  && (requested.backups().isEmpty()
                      || requested.backups().contains(String.valueOf(keys.get("name"))))
              ? withRetention(keys, requested.backupRetention())
              : item);
    }
    return all;
  }

  private static Map<Object, Object> withRetention(Map<?, ?> entry, Map<String, Object> counts) {
    var retention = new LinkedHashMap<Object, Object>();
    if (entry.get("retention") instanceof Map<?, ?> present) {
      retention.putAll(present);
    }
    retention.putAll(counts);
    var changed = new LinkedHashMap<Object, Object>(entry);
    changed.put("retention", retention);
    return changed;
  }

  private Optional<PolicySettings> find(String id) {
    return configuration.policies().stream().filter(each -> each.id().equals(id)).findFirst();
  }

  private static Map<String, Object> settings(PolicyChange requested) {
    var keys = new LinkedHashMap<String, Object>();
    Optional.ofNullable(requested.title()).ifPresent(title -> keys.put("title", title));
    if (!requested.volumes().isEmpty()) {
      keys.put("volumes", requested.volumes().stream().map(PolicyEditor::keys).toList());
    }
    Optional.ofNullable(requested.schedule()).ifPresent(schedule -> keys.put("schedule", schedule));
    Optional.ofNullable(requested.zone()).ifPresent(zone -> keys.put("zone", zone));
    Optional.ofNullable(requested.paused()).ifPresent(paused -> keys.put("enabled", !paused));
    Optional.ofNullable(requested.together()).ifPresent(together -> keys.put("together", together));
    return keys;
  }

  private static Map<String, Object> keys(VolumeSelector selector) {
    var keys = new LinkedHashMap<String, Object>();
    keys.put("host", selector.host().text());
    keys.put("pool", selector.pool().text());
    keys.put("name", selector.name().text());
    return keys;
  }

  /// The keys under `retention:` that have to be written.
  private static Map<String, Object> retention(
      @Nullable Integer keep, PolicyChange requested, RetentionPolicy now) throws StorageException {
    for (var value : requested.retention().values()) {
      if (value instanceof String age && !age.equals("never")) {
        try {
          UnitFormat.parseRetention(age);
        } catch (InvalidQuantityException e) {
          throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
        }
      }
    }
    var keys = new LinkedHashMap<String, Object>();
    if (keep != null) {
      keys.put("last", keep);
      now.buckets().keySet().forEach(bucket -> keys.put(bucket.configKey(), 0));
      if (keep > 0 && keep < now.minimum()) {
        keys.put("minKeep", keep);
      }
    }
    keys.putAll(requested.retention());
    return keys;
  }

  private ConfigListEditor policies() {
    return new ConfigListEditor(sources, "policies", "id");
  }
}
