package io.lumeo.lvm.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.inventory.LvmConfValues.AutoExtendSettings;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads LVM's configuration by `lvmconfig`, not from `lvm.conf`, so that LVM resolves defaults,
/// includes, tags and profiles. Queries that nothing needs are skipped.
public record LvmSettingsReader(CommandResultCache cache) {
  private static final Duration DEADLINE = Duration.ofSeconds(20);
  private static final Pattern SETTING =
      Pattern.compile("(?m)^\\s*(\\w+)\\s*=\\s*\"?([^\"\\n]*)\"?$");

  /// The query for every host with thin pools.
  static final HostCommand SETTINGS =
      config(
          "activation/thin_pool_autoextend_threshold",
          "activation/thin_pool_autoextend_percent",
          "activation/snapshot_autoextend_threshold",
          "activation/snapshot_autoextend_percent",
          "activation/monitoring",
          "config/profile_dir");

  /// Tests for dmeventd where no pool is monitored.
  static final HostCommand MONITOR =
      HostCommand.of("pgrep", "-x", "dmeventd").withTimeout(DEADLINE);

  /// Reads the effective settings.
  ///
  /// @param detailed whether to read all settings, or only those that the report's thin pools and
  ///   volume groups need
  LvmConfValues read(LvmReport report, boolean detailed) throws StorageException {
    var pools = report.thinPools().toList();
    boolean monitored = pools.stream().anyMatch(LogicalVolumeRow::monitored);
    boolean owned = report.groups().stream().anyMatch(group -> !group.group().systemId().isEmpty());
    var settings = detailed || !pools.isEmpty() ? settings() : Map.<String, String>of();
    var byProfile = new HashMap<String, AutoExtendSettings>();
    for (var profile : profiles(report)) {
      byProfile.put(profile, ofProfile(profile));
    }
    return new LvmConfValues(
        extension(settings, "thin_pool"),
        extension(settings, "snapshot"),
        !settings.getOrDefault("monitoring", "1").equals("0"),
        // A monitored pool implies that dmeventd responded during the report.
        monitored || (detailed && monitorAlive()),
        byProfile,
        settings.getOrDefault("profile_dir", "/etc/lvm/profile"),
        owned ? systemId() : "");
  }

  /// The profiles that thin pools follow, or would without one of their own.
  private static Set<String> profiles(LvmReport report) {
    var profiles = new TreeSet<String>();
    report.thinPools().forEach(pool -> profiles.add(pool.profile()));
    if (!profiles.isEmpty()) {
      report.groups().forEach(group -> profiles.add(group.group().profile()));
    }
    profiles.remove("");
    return profiles;
  }

  private Map<String, String> settings() throws StorageException {
    var result = cache.run(SETTINGS);
    if (!result.succeeded()) {
      throw cache.host().toFailure(SETTINGS, result);
    }
    return parse(result.stdout());
  }

  private AutoExtendSettings ofProfile(String profile) throws StorageException {
    var command =
        config(
            "--metadataprofile",
            profile,
            "activation/thin_pool_autoextend_threshold",
            "activation/thin_pool_autoextend_percent");
    var result = cache.run(command);
    // A missing profile file is ignored, as LVM does.
    return result.succeeded()
        ? extension(parse(result.stdout()), "thin_pool")
        : AutoExtendSettings.OFF;
  }

  /// The `--config` is empty so as to override nothing. It is needed on hosts without `lvm.conf`,
  /// where `lvmconfig` fails if it has no settings at all.
  public static HostCommand config(String... arguments) {
    var all =
        new ArrayList<>(List.of("lvm", "lvmconfig", "--type", "full", "--config", "global{}"));
    all.addAll(List.of(arguments));
    return HostCommand.of(all).withTimeout(DEADLINE);
  }

  public static Map<String, String> parse(String output) {
    var values = new HashMap<String, String>();
    var found = SETTING.matcher(output);
    while (found.find()) {
      values.put(found.group(1), found.group(2).strip());
    }
    return values;
  }

  private static AutoExtendSettings extension(Map<String, String> settings, String prefix) {
    return new AutoExtendSettings(
        number(
            settings.get(prefix + "_autoextend_threshold"),
            AutoExtendSettings.OFF.thresholdPercent()),
        number(settings.get(prefix + "_autoextend_percent"), AutoExtendSettings.OFF.stepPercent()));
  }

  private static int number(@Nullable String text, int defaultValue) {
    return text != null && text.matches("\\d{1,3}") ? Integer.parseInt(text) : defaultValue;
  }

  private boolean monitorAlive() throws StorageException {
    try {
      return cache.run(MONITOR).succeeded();
    } catch (StorageException.CommandFailed noPgrep) {
      return cache.run(HostCommand.of("pidof", "dmeventd").withTimeout(DEADLINE)).succeeded();
    }
  }

  private String systemId() throws StorageException {
    var result = cache.run(HostCommand.of("lvm", "systemid").withTimeout(DEADLINE));
    var colon = result.stdout().indexOf(':');
    return result.succeeded() && colon >= 0 ? result.stdout().substring(colon + 1).strip() : "";
  }
}
