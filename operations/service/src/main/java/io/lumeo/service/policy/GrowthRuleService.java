package io.lumeo.service.policy;

import io.lumeo.agent.validation.IneffectiveSetting;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.configuration.ConfigListEditor;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.config.ConfigurationChecker;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.AutoExtend;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Lists and edits the growth rules of single volumes and pools. An edit is activated immediately.
public record GrowthRuleService(ServiceContext context) {
  /// A growth rule for volumes.
  ///
  /// @param system a name or pattern
  /// @param volume a name or pattern
  /// @param threshold the file system usage that triggers an extension, in percent
  /// @param step as in the configuration: `20%` or `10G`
  public record GrowthRuleView(
      String name,
      String system,
      String volume,
      int threshold,
      String step,
      @Nullable Long maximumBytes) {
    static GrowthRuleView of(GrowthSettings rule) {

      return new GrowthRuleView(
          rule.name(),
          rule.host().text(),
          rule.target().glob().text(),
          rule.thresholdPercent(),
          format(rule.step()),
          rule.maximumBytes().orElse(null));
    }
  }

  /// Lists the rules for volumes, in the order in which they apply.
  public List<GrowthRuleView> list() throws IOException {
    return volumeRules(context.configuration()).map(GrowthRuleView::of).toList();
  }

  /// Adds or changes the rule of a volume. Null settings keep their values or defaults.
  ///
  /// @throws StorageException if the volume does not exist, or the rule would have no effect
  public GrowthRuleView set(
      StorageAddress address,
      @Nullable Integer threshold,
      @Nullable String step,
      @Nullable Long maximumBytes,
      String reason)
      throws IOException {
    var names = context.readConfigured(address.system());
    var volume = names.volume(address.path());
    var host = names.inventory().system();
    var path = names.inventory().nameOf(volume);
    checkMaximum(path, volume.sizeBytes(), maximumBytes);
    var rule =
        write(
            address.system(),
            new Subject(host, "volume", volume.uuid(), path, List.of()),
            keys(threshold, step, maximumBytes),
            reason);
    return GrowthRuleView.of(rule);
  }

  /// Adds, changes or removes the rule of a pool.
  ///
  /// @throws StorageException if the rule would have no effect
  public void setForPool(String system, String uuid, AutoExtend wanted) throws IOException {
    var inventory = context.readConfigured(system).inventory();
    var pool = inventory.pool(uuid).orElseThrow();
    var subject = Subject.of(inventory, pool);
    var own = subject.ownRule(context.configurationStore(system).read());
    var maximum = wanted.limitBytes().orElse(null);
    if (maximum == null
        && wanted.maximumBytes() != null
        && own.flatMap(GrowthSettings::maximumBytes).isPresent()) {
      throw new StorageException.Refused(
          "growth rule '%s' has a maximum; remove that in the configuration"
              .formatted(own.orElseThrow().name()));
    }
    checkMaximum(subject.path, pool.data().sizeBytes(), maximum);
    switch (wanted) {
      case AutoExtend.Off _ -> remove(system, _ -> own.orElseThrow(), "");
      case AutoExtend.UpTo _ -> write(system, subject, keys(null, null, maximum), "");
      case AutoExtend.ByPercent(var threshold, var step, _) ->
          write(system, subject, keys(threshold, step + "%", maximum), "");
      case AutoExtend.BySize(var threshold, var step, _) ->
          write(system, subject, keys(threshold, UnitFormat.formatWithUnit(step), maximum), "");
    }
  }

  /// The rule that names a pool without a pattern, and applies to no other pool or host.
  public static Optional<GrowthSettings> ownRule(
      Configuration configuration, Inventory inventory, Pool pool) {
    return Subject.of(inventory, pool).ownRule(configuration);
  }

  /// The volume or pool of a rule.
  ///
  /// @param key the key that names it in the rule
  /// @param otherPools the paths of the host's other thin pools; empty for a volume
  private record Subject(
      String host, String key, String uuid, String path, List<String> otherPools) {
    static Subject of(Inventory inventory, Pool pool) {
      var others =
          inventory.pools().stream()
              .filter(other -> other.isThin() && !other.uuid().equals(pool.uuid()))
              .map(inventory::nameOf)
              .toList();
      return new Subject(inventory.system(), "pool", pool.uuid(), inventory.nameOf(pool), others);
    }

    boolean isPool() {
      return key.equals("pool");
    }

    /// The rule that names it without a pattern, and applies to no other pool or host.
    Optional<GrowthSettings> ownRule(Configuration configuration) {
      var kind = isPool() ? GrowthSettings.PoolTarget.class : GrowthSettings.VolumeTarget.class;
      return configuration.growth().stream()
          .filter(rule -> kind.isInstance(rule.target()))
          .filter(rule -> ("/" + path).endsWith("/" + rule.target().glob()))
          .filter(rule -> otherPools.stream().noneMatch(rule.target().glob()::matchesPath))
          .filter(rule ->
              configuration.hosts().stream()
                  .map(HostSettings::name)
                  .filter(rule.host()::matches)
                  .toList()
                  .equals(List.of(host)))
          .findFirst();
    }
  }

  private static void checkMaximum(String path, long sizeBytes, @Nullable Long maximumBytes)
      throws StorageException.InvalidArgument {
    if (maximumBytes != null && maximumBytes <= sizeBytes) {
      throw new StorageException.InvalidArgument(
          "'%s' already has %s and could not grow; specify a larger maximum"
              .formatted(path, HumanFormat.bytes(sizeBytes)));
    }
  }

  private static Map<String, Object> keys(
      @Nullable Integer threshold, @Nullable String step, @Nullable Long maximumBytes) {
    var keys = new LinkedHashMap<String, Object>();
    Optional.ofNullable(threshold).ifPresent(it -> keys.put("threshold", it + "%"));
    Optional.ofNullable(step)
        .ifPresent(
            it -> keys.put("step", it.toUpperCase(Locale.ROOT).replace('I', 'i').replace(" ", "")));
    Optional.ofNullable(maximumBytes)
        .ifPresent(it -> keys.put("maximum", UnitFormat.formatWithUnit(it)));
    return keys;
  }

  private GrowthSettings write(
      String system, Subject subject, Map<String, Object> changed, String reason)
      throws IOException {
    var store = context.configurationStore(system);
    synchronized (store.monitor()) {
      var before = store.editor();
      var own = subject.ownRule(before.configuration()).map(GrowthSettings::name);
      var name =
          own.orElseGet(() ->
              freeName(
                  before.configuration(),
                  subject.path.substring(subject.path.lastIndexOf('/') + 1)));
      var keys = new LinkedHashMap<String, Object>();
      if (own.isEmpty()) {
        keys.put("name", name);
        keys.put("host", subject.host);
        keys.put(subject.key, subject.path);
      }
      keys.putAll(changed);
      var sources = own.isPresent() ? editor(before).set(name, keys) : editor(before).add(keys);
      var after = store.parse(sources);
      var rule =
          after.growth().stream().filter(it -> it.name().equals(name)).findFirst().orElseThrow();
      requireEffective(before.configuration(), subject, rule, after.growth());
      new ConfigurationChecker(context).checkEdit(before.configuration(), after);
      store.checkWritable(sources);
      if (!context.dryRun()) {
        store.replace(
            before.sources(),
            sources,
            reason.isEmpty() ? "set growth rule '%s'".formatted(name) : reason);
        context.warnIfNoAgent(after, subject.isPool() ? "the pool grows" : "volumes grow");
      }
      return rule;
    }
  }

  /// Removes a rule for volumes, and returns it.
  ///
  /// @param address its path is the name of the rule, or else of its volume
  /// @throws StorageException if there is no such rule
  public GrowthRuleView remove(StorageAddress address, String reason) throws IOException {
    return remove(address.system(), configuration -> find(configuration, address), reason);
  }

  private interface RuleFinder {
    GrowthSettings find(Configuration configuration) throws StorageException;
  }

  private GrowthRuleView remove(String system, RuleFinder finder, String reason)
      throws IOException {
    var store = context.configurationStore(system);
    synchronized (store.monitor()) {
      var before = store.editor();
      var rule = finder.find(before.configuration());
      var sources = editor(before).remove(rule.name());
      store.checkWritable(sources);
      if (!context.dryRun()) {
        store.replace(
            before.sources(),
            sources,
            reason.isEmpty() ? "remove growth rule '%s'".formatted(rule.name()) : reason);
      }
      return GrowthRuleView.of(rule);
    }
  }

  /// Formats a step as in the configuration: `20%` or `10G`.
  public static String format(SizeOrPercent step) {
    return switch (step) {
      case SizeOrPercent.Bytes(var bytes) -> UnitFormat.formatWithUnit(bytes);
      case SizeOrPercent.Percent(var percent) -> percent + "%";
    };
  }

  /// Reads no system, since the volume may be gone.
  private static GrowthSettings find(Configuration configuration, StorageAddress address)
      throws StorageException {
    boolean namesHost =
        configuration.hosts().stream().anyMatch(it -> it.name().equals(address.system()));
    var rules =
        volumeRules(configuration)
            .filter(it -> !namesHost || it.host().matches(address.system()))
            .toList();
    var ofVolume =
        rules.stream()
            .filter(it -> ("/" + it.target().glob()).endsWith("/" + address.path()))
            .toList();
    return rules.stream()
        .filter(it -> it.name().equals(address.path()))
        .findFirst()
        .or(() -> ofVolume.size() == 1 ? Optional.of(ofVolume.getFirst()) : Optional.empty())
        .orElseThrow(() ->
            new StorageException.NotFound(
                "growth rule '%s' does not exist; rules for volumes: %s"
                    .formatted(
                        HumanFormat.sanitize(address.path()),
                        rules.isEmpty()
                            ? "none"
                            : rules.stream()
                                .map(GrowthSettings::name)
                                .collect(Collectors.joining(", ")))));
  }

  private void requireEffective(
      Configuration configuration, Subject subject, GrowthSettings rule, List<GrowthSettings> all)
      throws IOException {
    var settings =
        configuration.hosts().stream()
            .filter(it -> it.name().equals(subject.host))
            .findFirst()
            .orElseThrow();
    var system = context.open(configuration, settings).system();
    var ineffective = IneffectiveSetting.of(rule, all, List.of(system.inventory()));
    if (ineffective.isPresent()) {
      throw new StorageException.Refused(
          "the growth rule would have no effect: " + ineffective.get().reason());
    }
    if (rule.target() instanceof GrowthSettings.VolumeTarget target
        && target.fileSystem() == GrowthSettings.FileSystemAction.GROW) {
      system.plan(new Change.GrowFileSystem(subject.uuid)); // fails without the privileges for it
    }
  }

  private static String freeName(Configuration configuration, String volume) {
    var taken = configuration.growth().stream().map(GrowthSettings::name).toList();
    var base =
        volume
            .substring(0, Math.min(volume.length(), 50))
            .replaceFirst("^(?=[^A-Za-z0-9])", "volume");
    var name = base;
    for (int n = 2; taken.contains(name); n++) {
      name = base + "-" + n;
    }
    return name;
  }

  private static Stream<GrowthSettings> volumeRules(Configuration configuration) {
    return configuration.growth().stream()
        .filter(rule -> rule.target() instanceof GrowthSettings.VolumeTarget);
  }

  private static ConfigListEditor editor(PolicyEditor files) {
    return new ConfigListEditor(files.sources(), "growth", "name");
  }
}
