package io.lumeo.configuration;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.YamlWriter;
import io.lumeo.configuration.syntax.BoundedYamlParser;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.YamlNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Finds the settings that give access to a host: programs, files, environment variables, and the
/// addresses that the server's credentials are sent to. It reads the text of the files, so that it
/// sees what the server will. Pure.
public final class HostAccessSettings {

  /// Keys whose whole value gives access.
  private static final Set<String> SECTIONS =
      Set.of(
          "hosts",
          "repositories",
          "server",
          "audit",
          "database",
          "before",
          "after",
          "domain",
          "migration");

  /// Keys that make the mapping that contains them give access, as any path or variable does.
  private static final Set<String> KEYS = Set.of("command", "repository", "spareDevices");

  /// Keys with free text, or with paths inside a volume.
  private static final Set<String> HARMLESS =
      Set.of("title", "reason", "author", "sentinels", "manifest", "mountPoint");

  /// Keys that send data away without access to the host. An administrator may set them remotely.
  private static final Set<String> OUTBOUND =
      Set.of("channels", "ping", "copies", "backups", "metrics");

  private static final Set<String> WITH_DEFAULTS = Set.of("state", "database", "audit", "server");

  private HostAccessSettings() {}

  /// A setting without its position in the file.
  ///
  /// @param scope the volumes of its policy, which determine where a hook runs
  private record Setting(String path, List<Object> scope, Object value) {}

  /// The paths, such as `policies.before`, of those that `after` adds or changes. Removing one is
  /// harmless, except where that selects a default directory or listener.
  public static List<String> added(List<ConfigSourceFile> before, List<ConfigSourceFile> after) {
    return added(before, after, _ -> false);
  }

  /// Like [#added(List, List)], without the channels that refer only to harmless files.
  public static List<String> added(
      List<ConfigSourceFile> before, List<ConfigSourceFile> after, Predicate<String> isHarmless) {
    var old = find(before);
    var now = find(after);
    var added = new HashSet<>(now);
    added.removeAll(old);
    added.removeIf(one -> one.path().startsWith("channels.") && refersOnlyTo(one, isHarmless));
    old.stream()
        .filter(one -> WITH_DEFAULTS.contains(one.path()) && !now.contains(one))
        .forEach(added::add);
    return added.stream().map(Setting::path).distinct().sorted().toList();
  }

  private static boolean refersOnlyTo(Setting channel, Predicate<String> isHarmless) {
    return channel.value() instanceof Map<?, ?> keys
        && keys.entrySet().stream()
            .allMatch(entry ->
                entry.getKey() instanceof String key
                    && !KEYS.contains(key)
                    && (key.endsWith("File")
                        ? isHarmless.test(String.valueOf(entry.getValue()))
                        : !String.valueOf(entry.getValue()).contains("env:")));
  }

  /// Shows in full, one per line, each section and list item that `after` adds or changes, if it
  /// gives access or sends data away.
  public static List<String> describe(List<ConfigSourceFile> before, List<ConfigSourceFile> after) {
    var old = describe(before);
    return describe(after).stream().filter(line -> !old.contains(line)).sorted().toList();
  }

  private static Set<String> describe(List<ConfigSourceFile> sources) {
    var lines = new HashSet<String>();
    for (var source : sources) {
      for (var entry : parse(source).entries()) {
        for (var item : items(entry)) {
          var alone =
              new YamlNode.Mapping(
                  entry.position(),
                  List.of(new YamlNode.Entry(entry.position(), entry.key(), item)));
          var found = new HashSet<Setting>();
          collect("", alone, List.of(), found);
          if (!found.isEmpty() || isOutbound(alone)) {
            lines.add(HumanFormat.escape(entry.key() + ": " + YamlWriter.flow(plain(item))));
          }
        }
      }
    }
    return lines;
  }

  private static boolean isOutbound(YamlNode node) {
    return node instanceof YamlNode.Mapping mapping
        && mapping.entries().stream()
            .anyMatch(entry ->
                OUTBOUND.contains(entry.key())
                    || items(entry).stream().anyMatch(HostAccessSettings::isOutbound));
  }

  private static YamlNode.Mapping parse(ConfigSourceFile source) {
    return BoundedYamlParser.parse(source, new ArrayList<>()).orElse(YamlNode.Mapping.EMPTY);
  }

  private static List<YamlNode> items(YamlNode.Entry entry) {
    return entry.value() instanceof YamlNode.Sequence list ? list.items() : List.of(entry.value());
  }

  private static Set<Setting> find(List<ConfigSourceFile> sources) {
    var found = new HashSet<Setting>();
    for (var source : sources) {
      collect("", parse(source), List.of(), found);
    }
    return found;
  }

  private static void collect(
      String path, YamlNode.Mapping mapping, List<Object> scope, Set<Setting> found) {
    // Elsewhere, the other keys say where a secret is sent, so they must not change either.
    boolean hasIndependentKeys = path.isEmpty() || path.equals("policies");
    for (var entry : mapping.entries()) {
      var key = entry.key();
      var child = path.isEmpty() ? key : path + "." + key;
      for (var item : items(entry)) {
        if (hasIndependentKeys && (SECTIONS.contains(key) || givesAccess(key, item))) {
          found.add(new Setting(child, scope, plain(item)));
        } else if (givesAccess(key, item)) {
          found.add(new Setting(child, List.of(), plain(mapping)));
          break;
        } else if (item instanceof YamlNode.Mapping nested) {
          collect(child, nested, scopeOf(nested), found);
        }
      }
    }
  }

  private static List<Object> scopeOf(YamlNode.Mapping policy) {
    return Stream.of("volumes", "except")
        .map(key -> policy.get(key).map(HostAccessSettings::plain).orElse(""))
        .toList();
  }

  private static boolean givesAccess(String key, YamlNode value) {
    return KEYS.contains(key)
        || key.endsWith("File")
        || (!HARMLESS.contains(key)
            && value instanceof YamlNode.Scalar scalar
            && (scalar.text().startsWith("/") || scalar.text().startsWith("env:")));
  }

  private static Object plain(YamlNode node) {
    return switch (node) {
      case YamlNode.Scalar scalar -> scalar.text();
      case YamlNode.Sequence list -> list.items().stream().map(HostAccessSettings::plain).toList();
      case YamlNode.Mapping mapping ->
          mapping.entries().stream()
              .collect(
                  Collectors.toMap(
                      YamlNode.Entry::key,
                      entry -> plain(entry.value()),
                      (first, _) -> first,
                      LinkedHashMap::new));
    };
  }
}
