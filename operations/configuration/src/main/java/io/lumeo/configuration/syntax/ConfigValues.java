package io.lumeo.configuration.syntax;

import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.common.RecordFactory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/// The parsed values of one [ConfigSection]. The section's checks read them and report errors here.
public final class ConfigValues {
  private final Map<String, ConfigSection.Key> keys;
  private final Map<String, Function<ConfigValues, ?>> computed;
  private final SourcePosition position;
  private final String path;
  private final ConfigParseContext context;

  /// The values in the file, by key; empty for an invalid value.
  private final Map<String, Optional<?>> written = new HashMap<>();

  private final Map<String, SourcePosition> positions = new HashMap<>();

  ConfigValues(
      Map<String, ConfigSection.Key> keys,
      Map<String, Function<ConfigValues, ?>> computed,
      SourcePosition position,
      String path,
      ConfigParseContext context) {
    this.keys = keys;
    this.computed = computed;
    this.position = position;
    this.path = path;
    this.context = context;
  }

  void read(YamlNode.Entry entry) {
    var key = keys.get(entry.key());
    if (key == null) {
      // The value is not shown: an unknown key may be a misspelt password.
      context.addError(
          entry.position(),
          path(ConfigErrorText.sanitize(entry.key())),
          "unknown key" + ConfigErrorText.suggestion(entry.key(), keys.keySet()));
    } else {
      positions.put(entry.key(), entry.position());
      written.put(entry.key(), key.shape().read(entry.value(), path(entry.key()), context));
    }
  }

  /// Whether the file has this key, valid or not.
  public boolean has(String key) {
    return written.containsKey(key);
  }

  /// The value in the file, or else the default; empty if there is neither, or it is invalid.
  public <V> Optional<V> find(String key, Class<V> type) {
    var fallback = Objects.requireNonNull(keys.get(key), key).fallback();
    return written.getOrDefault(key, fallback).map(type::cast);
  }

  /// Returns the value of a key that is known to have one.
  public <V> V get(String key, Class<V> type) {
    return find(key, type).orElseThrow(() -> new AssertionError("no value for " + path(key)));
  }

  public boolean is(String key, Object value) {
    return find(key, Object.class).filter(value::equals).isPresent();
  }

  /// The items of a list; none if one is invalid.
  public <V> List<V> list(String key, Class<V> type) {
    return find(key, Object.class).stream()
        .flatMap(list -> ((List<?>) list).stream())
        .map(type::cast)
        .toList();
  }

  /// The secret that `key` or `keyFile` names.
  public Optional<SecretSource> secret(String key) {
    return find(key, SecretSource.class).or(() -> find(key + "File", SecretSource.class));
  }

  /// Creates the record, as [ConfigSection] describes.
  public <R extends Record> R bind(Class<R> type) {
    return RecordFactory.create(
        type,
        component -> {
          var function = computed.get(component.getName());
          if (function != null) {
            return function.apply(this);
          }
          var key = component.getName().replaceFirst("(Bytes|Percent)$", "");
          return component.getType() == Optional.class
              ? find(key, Object.class)
              : get(key, Object.class);
        });
  }

  /// Reports an error for the entire mapping.
  public void addError(String message) {
    context.addError(position, path, message);
  }

  /// Reports an error at a key, or at the mapping if the key is absent.
  public void addError(String key, String message) {
    context.addError(position(key), path(key), message);
  }

  /// Reports each of these keys that the file has.
  public void forbid(List<String> forbidden, String message) {
    forbidden.stream().filter(this::has).forEach(key -> addError(key, message));
  }

  /// Declares a name that no key holds, at this mapping.
  public void declare(ConfigParseContext.Namespace names, String name) {
    context.declare(names, name, position, path);
  }

  /// Requires that the value of a key is a declared name.
  public void refer(ConfigParseContext.Namespace names, String key) {
    find(key, String.class)
        .ifPresent(
            name -> context.addReference(names, name, name::equals, position(key), path(key)));
  }

  public SourcePosition position(String key) {
    return positions.getOrDefault(key, position);
  }

  public String path(String key) {
    return path.isEmpty() ? key : path + "." + key;
  }

  public ConfigParseContext context() {
    return context;
  }
}
