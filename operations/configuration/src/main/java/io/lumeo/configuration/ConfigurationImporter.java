package io.lumeo.configuration;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.YamlWriter;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.syntax.ConfigErrorText;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.YamlEditor;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Adds the configuration of a lost machine to that of a new one. Whatever the new one defines
/// already takes precedence, so an import can be repeated. Performs no I/O. Not thread-safe.
///
/// The locations of the state and the audit log are not imported, and neither are migrations.
public final class ConfigurationImporter {
  private static final Set<String> NOT_IMPORTED =
      Set.of("state", "audit", "database", "databasePassword", "databasePasswordFile");

  private final Map<String, Object> tree;
  private final String system;
  private final boolean hadOneHost;
  private final List<String> migrations = new ArrayList<>();

  /// The result of an import.
  ///
  /// @param sources the new files, which the caller validates
  /// @param added such as `policies: photos`
  /// @param kept the settings that the new machine has with other values
  /// @param omitted the settings that are never imported
  /// @param secrets the files and `env:` variables that the imported settings name, each with its
  ///   setting
  public record ImportResult(
      List<ConfigSourceFile> sources,
      List<String> added,
      List<String> kept,
      List<String> omitted,
      SortedMap<String, String> secrets) {}

  /// @param texts the lost machine's files
  /// @param system the name in them of the storage system that is recovered
  public ConfigurationImporter(List<String> texts, String system) {
    this.system = system;
    tree =
        merge(
            texts.stream()
                .map(text -> new ConfigSourceFile("the backup's configuration", text))
                .toList());
    hadOneHost = items(tree.get("hosts")).size() == 1;
    items(tree.get("policies")).stream()
        .filter(policy -> policy.containsKey("migration"))
        .forEach(
            policy -> migrations.add(ConfigErrorText.sanitize("policies: " + policy.get("id"))));
    tree.put(
        "policies",
        items(tree.get("policies")).stream()
            .filter(policy -> !policy.containsKey("migration"))
            .toList());
  }

  /// The directory that the system had, if it was a pool.
  public Optional<Path> poolDirectory() {
    return items(tree.get("hosts")).stream()
        .filter(host -> system.equals(host.get("name")) && host.containsKey("directory"))
        .map(host -> Path.of(String.valueOf(host.get("directory"))))
        .findFirst();
  }

  /// Makes the settings that selected the old system select another one.
  ///
  /// @param pool the name of the pool that now has all its volumes
  public void moveSystem(HostSettings host, String pool) {
    tree.put(
        "hosts",
        Stream.concat(
                Stream.of(host.keys()),
                items(tree.get("hosts")).stream()
                    .filter(other -> !system.equals(other.get("name"))))
            .toList());
    items(tree.get("server")).forEach(server -> server.remove("pool"));
    visit(
        "",
        tree,
        (parent, keys) -> {
          boolean selectsSystem = hadOneHost || system.equals(keys.get("host"));
          keys.replace("to", system, host.name());
          if (selectsSystem && Set.of("volumes", "except", "growth", "trim").contains(parent)) {
            keys.replace("host", host.name());
            keys.computeIfPresent("volume", (_, path) -> path.toString().replaceFirst(".*/", ""));
            // Excluding a whole pool would now exclude every volume.
            if (!parent.equals("except") || keys.containsKey("name")) {
              keys.replace("pool", pool);
            }
          } else {
            keys.replace("host", system, parent.equals("channels") ? system : host.name());
          }
        });
  }

  /// Moves the secret files that were in the old state directory.
  public void moveState(Path state) {
    var old = tree.getOrDefault("state", Configuration.SECTION.defaults().state()) + "/";
    visit(
        "",
        tree,
        (_, keys) ->
            keys.replaceAll((key, value) ->
                key.endsWith("File") && value instanceof String file && file.startsWith(old)
                    ? state + "/" + file.substring(old.length())
                    : value));
  }

  /// Replaces the address and credentials of a repository.
  ///
  /// @param access its new keys, such as `passwordFile`
  /// @return whether the configuration has the repository
  public boolean moveRepository(String from, String to, Map<String, Object> access) {
    var isFound = new AtomicBoolean();

    visit(
        "",
        tree,
        (parent, keys) -> {
          var key = addressKey(parent);
          if (keys.get(key) instanceof String address
              && Path.of(address).normalize().equals(Path.of(from).normalize())) {
            access.keySet().forEach(name -> keys.remove(name.replaceFirst("File$", "")));
            keys.put(key, to);
            keys.putAll(access);
            isFound.set(true);
          }
        });
    return isFound.get();
  }

  /// Adds the settings to the new machine's files.
  ///
  /// @throws StorageException if a file cannot be edited safely
  public ImportResult importInto(List<ConfigSourceFile> files) throws StorageException {
    var present = merge(files);
    var sources = files;
    var result =
        new ImportResult(
            files,
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(migrations),
            new TreeMap<>());
    for (var section : tree.entrySet()) {
      var key = section.getKey();
      if (NOT_IMPORTED.contains(key) || !key.matches("[a-zA-Z]+")) {
        result.omitted.add(ConfigErrorText.sanitize(key));
        continue;
      }
      var nameKey = key.equals("policies") ? "id" : "name";
      boolean isList = section.getValue() instanceof List;
      for (var item : items(section.getValue())) {
        var title = ConfigErrorText.sanitize(isList ? key + ": " + item.get(nameKey) : key);
        var existing =
            items(present.get(key)).stream()
                .filter(other -> Objects.equals(other.get(nameKey), item.get(nameKey)))
                .findFirst();
        if (existing.isEmpty()) {
          var editor = new ConfigListEditor(sources, key, nameKey);
          sources =
              isList
                  ? editor.add(item)
                  : editor.with(
                      new ConfigSourceFile(
                          "conf.d/restored-%s.yaml".formatted(key),
                          YamlWriter.block(Map.of(key, item)) + "\n"));
          result.added.add(title);

        } else if (!existing.get().equals(item) && !key.equals("hosts")) {
          result.kept.add(title);
        }
        findSecrets(title, existing.orElse(item), result.secrets);
      }
    }
    return new ImportResult(sources, result.added, result.kept, result.omitted, result.secrets);
  }

  private static String addressKey(String list) {
    return list.equals("repositories") ? "address" : "repository";
  }

  private static void findSecrets(
      String title, Map<String, Object> item, Map<String, String> secrets) {
    visit(
        "",
        item,
        (parent, keys) ->
            keys.forEach((key, value) -> {
              if (value instanceof String text
                  && (text.startsWith("env:")
                      || ((key.endsWith("File") || parent.equals("tls"))
                          && text.startsWith("/")))) {
                secrets.put(text, "%s of %s".formatted(key, title));
              }
            }));
  }

  /// Calls the visitor for every mapping, with the key that it or its list is under.
  private static void visit(
      String parent, Object value, BiConsumer<String, Map<String, Object>> visitor) {
    for (var keys : items(value)) {
      visitor.accept(parent, keys);
      keys.forEach((key, child) -> visit(key, child, visitor));
    }
  }

  /// A mapping, or the mappings of a list.
  @SuppressWarnings("unchecked") // the parser yields only string keys
  private static List<Map<String, Object>> items(@Nullable Object value) {
    Stream<?> all = value instanceof List<?> list ? list.stream() : Stream.ofNullable(value);
    return all.filter(Map.class::isInstance).map(item -> (Map<String, Object>) item).toList();
  }

  private static Map<String, Object> merge(List<ConfigSourceFile> sources) {
    var merged = new LinkedHashMap<String, Object>();
    sources.forEach(
        source -> new YamlEditor(source).copy(List.of()).ifPresent(data -> merge(merged, data)));
    return merged;
  }

  private static Object merge(Object first, Object second) {
    if (first instanceof List<?> head && second instanceof List<?> tail) {
      return Stream.concat(head.stream(), tail.stream()).toList();
    }
    items(first)
        .forEach(keys ->
            items(second)
                .forEach(more ->
                    more.forEach(
                        (key, value) -> keys.merge(key, value, ConfigurationImporter::merge))));
    return first;
  }
}
