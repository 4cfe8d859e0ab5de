package io.lumeo.configuration;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.syntax.ConfigErrorText;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.YamlEditor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Edits a top-level list of named items. An item is edited in the file that defines it; new items
/// go to `conf.d/LIST.yaml`. Each edit returns the new files, which the caller validates and
/// applies.
///
/// @param list the key of the list, such as `policies`
/// @param nameKey the key that identifies an item
public record ConfigListEditor(List<ConfigSourceFile> sources, String list, String nameKey) {
  private static final String COMMENT = "# Written by the command line and the console.";

  private record Location(YamlEditor file, int index) {}

  /// Appends an item.
  ///
  /// @throws StorageException if the file cannot be edited safely
  public List<ConfigSourceFile> add(Map<String, Object> item) throws StorageException {
    var file = sources.stream().filter(source -> source.file().equals(ownFile())).findFirst();
    if (file.isPresent()) {
      return with(new YamlEditor(file.get()).append(List.of(list), item).source());
    }
    return with(YamlEditor.ofList(ownFile(), COMMENT, list, item).source());
  }

  /// The value of an item's key.
  Optional<Object> get(String name, String key) throws StorageException.NotFound {
    var location = locate(name);
    return location.file().copy(List.of(list, location.index(), key));
  }

  /// Sets keys of an item. A key such as `retention.daily` is nested.
  ///
  /// @throws StorageException if the item does not exist, or its file cannot be edited safely
  public List<ConfigSourceFile> set(String name, Map<String, Object> keys) throws StorageException {
    var location = locate(name);
    var file = location.file();
    for (var entry : keys.entrySet()) {
      var path = new ArrayList<Object>(List.of(list, location.index()));
      path.addAll(List.of(entry.getKey().split("\\.", -1)));
      file = file.set(path, entry.getValue());
    }
    return with(file.source());
  }

  /// Removes an item.
  ///
  /// @throws StorageException if the item does not exist, or its file cannot be edited safely
  public List<ConfigSourceFile> remove(String name) throws StorageException {
    var location = locate(name);
    var file = location.file().remove(List.of(list), location.index()).source();
    boolean isEmpty =
        file.file().equals(ownFile())
            && file.text().replaceAll("\\s+\\[]\\s*$", "").equals(header());
    return with(file).stream().filter(source -> !(isEmpty && source.equals(file))).toList();
  }

  /// Adds a name to another list, or removes it, in each file that has that list.
  ///
  /// @throws StorageException if a file cannot be edited safely
  public ConfigListEditor withReference(List<Object> path, String name, boolean isListed)
      throws StorageException {
    var edited = new ArrayList<ConfigSourceFile>();
    for (var source : sources) {
      var file = new YamlEditor(source);
      if (file.get(path).orElse(null) instanceof List<?> old && old.contains(name) != isListed) {
        var names = new ArrayList<Object>(old);
        if (isListed) {
          names.add(name);
        } else {
          names.removeIf(name::equals);
        }
        file = file.set(path, names);
      }
      edited.add(file.source());
    }
    return new ConfigListEditor(edited, list, nameKey);
  }

  private String ownFile() {
    return "conf.d/%s.yaml".formatted(list);
  }

  private String header() {
    return COMMENT + "\n" + list + ":";
  }

  private Location locate(String name) throws StorageException.NotFound {
    for (var source : sources) {
      var file = new YamlEditor(source);
      if (file.get(List.of(list)).orElse(null) instanceof List<?> items) {
        for (int i = 0; i < items.size(); i++) {
          if (items.get(i) instanceof Map<?, ?> item && name.equals(item.get(nameKey))) {
            return new Location(file, i);
          }
        }
      }
    }
    throw new StorageException.NotFound(
        "the configuration has no '%s' under '%s'".formatted(ConfigErrorText.sanitize(name), list));
  }

  /// Returns the files in read order, with this one added or replaced.
  List<ConfigSourceFile> with(ConfigSourceFile file) {
    var all = new ArrayList<>(sources);
    all.replaceAll(source -> source.file().equals(file.file()) ? file : source);
    if (!all.contains(file)) {
      all.add(file);
    }
    return Stream.concat(
            Stream.of(all.getFirst()),
            all.stream().skip(1).sorted(Comparator.comparing(ConfigSourceFile::file)))
        .toList();
  }
}
