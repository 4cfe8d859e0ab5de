package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.text.EditedText;
import io.lumeo.common.text.InvalidQuantityException;
import io.lumeo.common.text.SpellingSuggester;
import io.lumeo.common.text.UnitFormat;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/// Parses one mapping of a node's configuration file. It records the keys that were read, so that
/// [#finish] can reject unknown ones.
final class NodeConfigParser {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");
  private static final Pattern ADDRESS = Pattern.compile("(\\[.+]|[^\\s:]+):(\\d{1,5})");

  private final Path file;
  private final Map<?, ?> values;
  private final Set<String> known = new TreeSet<>();
  private final List<String> missing = new ArrayList<>();

  private NodeConfigParser(Path file, @Nullable Object tree, String description)
      throws StorageException {
    if (!(tree instanceof Map<?, ?> map)) {
      throw new StorageException.InvalidArgument(
          "%s: %s must be a mapping of keys to values".formatted(file, description));
    }
    this.file = file;
    this.values = map;
  }

  static NodeConfigParser of(Path file, byte[] content) throws IOException {
    var text = EditedText.decode(file, content);
    return new NodeConfigParser(
        file, file.toString().endsWith(".json") ? json(file, text) : yaml(file, text), "the file");
  }

  Optional<String> text(String key) throws StorageException {
    return switch (get(key)) {
      case null -> Optional.empty();
      case String text when !text.isBlank() -> Optional.of(text);
      case Number number -> Optional.of(number.toString());
      default -> throw invalid(key, "must be a non-empty string");
    };
  }

  /// Reads a required name that is safe in certificates, paths and logs.
  String name(String key) throws StorageException {
    var name = text(key).orElseGet(() -> missing(key, key));
    if (!NAME.matcher(name).matches()) {
      throw invalid(key, "must be up to 63 letters, digits, dots, hyphens and underscores");
    }
    return name;
  }

  Optional<Path> path(String key) throws StorageException {
    return text(key).map(text -> file.toAbsolutePath().resolveSibling(text).normalize());
  }

  boolean flag(String key) throws StorageException {
    return switch (get(key)) {
      case null -> false;
      case Boolean flag -> flag;
      default -> throw invalid(key, "must be true or false");
    };
  }

  long number(String key, long min, long max, long defaultValue) throws StorageException {
    var text = text(key).orElse(null);
    if (text == null) {
      return defaultValue;
    }
    if (!text.matches("\\d{1,18}") || Long.parseLong(text) < min || Long.parseLong(text) > max) {
      throw invalid(key, "must be an integer from %d to %d, not %s".formatted(min, max, text));
    }
    return Long.parseLong(text);
  }

  /// Bytes, or a number with a unit.
  long size(String key, long minBytes, long defaultValue) throws StorageException {
    var text = text(key).orElse(null);
    if (text == null) {
      return defaultValue;
    }
    try {
      long bytes = UnitFormat.parseSize(text);
      if (bytes >= minBytes) {
        return bytes;
      }
    } catch (InvalidQuantityException e) {
      throw invalid(key, e.problem());
    }
    throw invalid(
        key,
        "must be a size of at least %s (in bytes, or with a unit as in 10G), not %s"
            .formatted(UnitFormat.format(minBytes), text));
  }

  /// Reads a list or comma-separated string of `host:port`.
  List<String> addresses(String key) throws StorageException {
    var addresses = texts(key);
    for (var address : addresses) {
      var _ = parse(key, address);
    }
    return addresses;
  }

  /// Reads a list or comma-separated string of IP addresses, normalized by
  /// [InetAddress#getHostAddress].
  List<String> ipAddresses(String key) throws StorageException {
    try {
      return texts(key).stream().map(text -> InetAddress.ofLiteral(text).getHostAddress()).toList();
    } catch (IllegalArgumentException _) {
      throw invalid(key, "must be IP addresses such as 127.0.0.1, without ports");
    }
  }

  /// Leaves a host name unresolved, so that only its listener depends on DNS.
  Optional<InetSocketAddress> socketAddress(String key) throws StorageException {
    var text = text(key).orElse(null);
    if (text == null) {
      return Optional.empty();
    }
    var parsed = parse(key, text);
    try {
      return Optional.of(
          new InetSocketAddress(InetAddress.ofLiteral(parsed.getHostString()), parsed.getPort()));
    } catch (IllegalArgumentException _) {
      return Optional.of(parsed);
    }
  }

  /// Resolves a [#socketAddress]. May wait for a name server.
  static InetSocketAddress resolve(String key, InetSocketAddress address) throws StorageException {
    var resolved =
        address.isUnresolved()
            ? new InetSocketAddress(address.getHostString(), address.getPort())
            : address;
    if (resolved.isUnresolved()) {
      throw new StorageException.InvalidArgument(
          "'%s' has a host name that cannot be resolved: %s; check the name and DNS"
              .formatted(key, address.getHostString()));
    }
    return resolved;
  }

  List<NodeConfigParser> sections(String key) throws StorageException {
    var sections = new ArrayList<NodeConfigParser>();
    switch (get(key)) {
      case null -> {}
      case List<?> items -> {
        for (var item : items) {
          sections.add(new NodeConfigParser(file, item, "an item of '%s'".formatted(key)));
        }
      }
      default -> throw invalid(key, "must be a list");
    }
    return sections;
  }

  /// Records a missing required key and returns a placeholder. Unknown keys are reported first,
  /// since one is often a misspelling of it.
  <T> T missing(String key, T placeholder) {
    missing.add(key);
    return placeholder;
  }

  /// Throws for the first unknown or missing key.
  void finish() throws StorageException {
    for (var each : values.keySet()) {
      var key = String.valueOf(each);
      if (!known.contains(key)) {
        throw invalid(
            key,
            SpellingSuggester.suggest(key, known)
                .map("is an unknown key; did you mean '%s'?"::formatted)
                .orElse("is an unknown key; valid keys: " + String.join(", ", known)));
      }
    }
    if (!missing.isEmpty()) {
      throw invalid(missing.getFirst(), "is missing");
    }
  }

  StorageException invalid(String key, String reason) {
    return new StorageException.InvalidArgument("%s: '%s' %s".formatted(file, key, reason));
  }

  /// Reads a list or a comma-separated string.
  List<String> texts(String key) {
    List<?> items =
        switch (get(key)) {
          case null -> List.of();
          case List<?> list -> list;
          case Object text -> List.of(text.toString().split(",", -1));
        };
    return items.stream().map(item -> String.valueOf(item).strip()).toList();
  }

  private @Nullable Object get(String key) {
    known.add(key);
    return values.get(key);
  }

  private InetSocketAddress parse(String key, String text) throws StorageException {
    var address = ADDRESS.matcher(text);
    if (!address.matches() || Integer.parseInt(address.group(2)) > 65_535) {
      throw invalid(key, "must be written as host:port, not '%s'".formatted(text));
    }
    return InetSocketAddress.createUnresolved(address.group(1), Integer.parseInt(address.group(2)));
  }

  private static @Nullable Object json(Path file, String text) throws StorageException {
    try {
      return Json.read(file.toString(), text.getBytes(StandardCharsets.UTF_8));
    } catch (InvalidJsonException e) {
      throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
    }
  }

  /// The parser's own message would quote the line, which may hold a token.
  private static @Nullable Object yaml(Path file, String text) throws StorageException {
    try {
      return new Load(LoadSettings.builder().build()).loadFromString(text);
    } catch (MarkedYamlEngineException e) {
      throw new StorageException.InvalidArgument(
          "%s:%d: invalid YAML: %s"
              .formatted(
                  file, e.getProblemMark().map(at -> at.getLine() + 1).orElse(1), e.getProblem()));
    } catch (YamlEngineException e) {
      throw new StorageException.InvalidArgument(
          "%s: invalid YAML: %s".formatted(file, e.getMessage()));
    }
  }
}
