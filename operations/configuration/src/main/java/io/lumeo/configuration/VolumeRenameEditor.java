package io.lumeo.configuration;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.syntax.YamlEditor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Makes the selectors and auto-extend rules that have a volume's exact name follow its rename. A
/// selector that may also mean a namesake elsewhere stays, and gets a sibling.
record VolumeRenameEditor(
    String host, String pool, String name, String newName, boolean isOnlyHost, boolean isOnlyPool) {
  YamlEditor edit(YamlEditor file) throws StorageException {
    var data = file.copy(List.of());
    return data.isPresent() ? edit(file, List.of(), data.get()) : file;
  }

  private YamlEditor edit(YamlEditor file, List<Object> path, Object value)
      throws StorageException {
    var edited = file;
    if (value instanceof Map<?, ?> keys && !keys.containsKey("migration")) {
      for (var entry : keys.entrySet()) {
        edited = edit(edited, child(path, entry.getKey()), entry.getValue());
      }
    } else if (value instanceof List<?> items) {
      for (int i = 0; i < items.size(); i++) {
        if (items.get(i) instanceof Map<?, ?> item) {
          edited =
              switch (path.getLast().toString()) {
                case "volumes", "except" -> editSelector(edited, path, i, item);
                case "growth" -> editRule(edited, child(path, i), item);
                default -> edit(edited, child(path, i), item);
              };
        }
      }
    }
    return edited;
  }

  private YamlEditor editSelector(YamlEditor file, List<Object> list, int index, Map<?, ?> selector)
      throws StorageException {
    if (!name.equals(selector.get("name"))
        || !matches(selector.get("host"), host)
        || !matches(selector.get("pool"), pool)) {
      return file;
    }
    if (meansOnlyThisHost(selector) && (isOnlyPool || pool.equals(selector.get("pool")))) {
      return file.set(child(child(list, index), "name"), newName);
    }
    var sibling = new TreeMap<String, Object>(Map.of("host", host, "pool", pool, "name", newName));
    Optional.ofNullable(selector.get("tags")).ifPresent(tags -> sibling.put("tags", tags));
    return file.append(list, sibling);
  }

  private YamlEditor editRule(YamlEditor file, List<Object> path, Map<?, ?> rule)
      throws StorageException {
    boolean isExact =
        (pool + "/" + name).equals(rule.get("volume"))
            || (isOnlyPool && name.equals(rule.get("volume")));
    return isExact && meansOnlyThisHost(rule)
        ? file.set(child(path, "volume"), pool + "/" + newName)
        : file;
  }

  private boolean meansOnlyThisHost(Map<?, ?> setting) {
    return host.equals(setting.get("host")) || (isOnlyHost && matches(setting.get("host"), host));
  }

  private static boolean matches(@Nullable Object pattern, String text) {
    return pattern == null || new Glob(pattern.toString()).matches(text);
  }

  private static List<Object> child(List<Object> path, Object step) {
    return Stream.concat(path.stream(), Stream.of(step)).toList();
  }
}
