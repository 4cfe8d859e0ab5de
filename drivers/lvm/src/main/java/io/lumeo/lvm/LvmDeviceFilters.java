package io.lumeo.lvm;

import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.lvm.inventory.LvmSettingsReader;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The two device filters of a host's `lvm.conf`. LVM reads every device that passes both. Each is
/// a list of patterns in LVM's syntax, with their quotes.
///
/// @param hasDevicesFile whether LVM ignores both, and reads only the devices in its devices file
public record LvmDeviceFilters(
    List<String> filter, List<String> globalFilter, boolean hasDevicesFile) {
  private static final Pattern STRING = Pattern.compile("\"(?:[^\"\\\\]|\\\\.){3,}+\"");
  private static final Pattern ACCEPT_ALL = Pattern.compile("\"a.\\.\\*/?.\"");

  /// Reads the filters. Needs no access to any device.
  ///
  /// @return empty if LVM cannot read its configuration
  /// @throws HostCommandException if `lvm` cannot be run
  public static Optional<LvmDeviceFilters> read(CommandRunner host)
      throws HostCommandException, InterruptedException {
    var result = host.run(LvmSettingsReader.config("devices"));
    if (!result.succeeded()) {
      return Optional.empty();
    }
    var settings = LvmSettingsReader.parse(result.stdout());
    boolean hasDevicesFile =
        "1".equals(settings.get("use_devicesfile"))
            && host.run(
                    HostCommand.of("test", "-f", "/etc/lvm/devices/" + settings.get("devicesfile")))
                .succeeded();
    return Optional.of(
        new LvmDeviceFilters(
            patterns(result.stdout(), "filter"),
            patterns(result.stdout(), "global_filter"),
            hasDevicesFile));
  }

  /// Whether LVM reads the device that has these names.
  public boolean accepts(List<String> names) {
    return !hasDevicesFile && accepts(filter, names) && accepts(globalFilter, names);
  }

  /// A setting for `--config` that also hides these devices and their partitions, and shows no
  /// other. It uses a filter that the host does not, if there is one, because LVM reads a device if
  /// a filter accepts any of its names.
  public String settingWithout(List<String> names) {
    var rejection =
        "\"r#^(%s)(p[0-9]+)?$#\"".formatted(String.join("|", names).replace(".", "[.]"));
    return filter.isEmpty()
        ? "devices/filter=" + list(List.of(rejection), filter)
        : "devices/global_filter=" + list(List.of(rejection), globalFilter);
  }

  /// The line for `lvm.conf` that also hides the devices whose names have these prefixes.
  public String globalFilterWithout(List<String> prefixes) {
    return "global_filter = "
        + list(
            prefixes.stream().map("\"r|^%s|\""::formatted).toList(),
            globalFilter.stream().takeWhile(ACCEPT_ALL.asMatchPredicate().negate()).toList());
  }

  private static String list(List<String> first, List<String> rest) {
    return Stream.concat(first.stream(), rest.stream())
        .distinct()
        .collect(Collectors.joining(", ", "[", "]"));
  }

  private static List<String> patterns(String output, String setting) {
    var patterns =
        output
            .lines()
            .filter(line -> line.strip().startsWith(setting + "="))
            .flatMap(line -> STRING.matcher(line).results())
            .map(MatchResult::group)
            .toList();
    return patterns.stream().allMatch(ACCEPT_ALL.asMatchPredicate()) ? List.of() : patterns;
  }

  /// The first pattern that matches a name decides about that name.
  private static boolean accepts(List<String> patterns, List<String> names) {
    var decisive =
        names.stream()
            .flatMap(name -> patterns.stream().filter(pattern -> matches(pattern, name)).limit(1))
            .toList();
    return decisive.isEmpty() || decisive.stream().anyMatch(pattern -> pattern.startsWith("\"a"));
  }

  private static boolean matches(String pattern, String name) {
    try {
      return Pattern.compile(pattern.substring(3, pattern.length() - 2).replace("\\\\", "\\"))
          .matcher(name)
          .find();
    } catch (PatternSyntaxException _) {
      return false; // LVM's dialect differs, and this decides only about advice
    }
  }
}
