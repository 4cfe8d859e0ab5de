package io.lumeo.configuration.syntax;

import io.lumeo.configuration.settings.AutoExtendRuleScope;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/// The context of parsing a configuration: collects errors, names and references. References are
/// resolved at the end, since they may precede their declarations.
public final class ConfigParseContext {
  /// Needed because conflicting rules produce one error per pair.
  static final int MAX_ERRORS = 1000;

  private final List<ConfigError> errors;
  private final BooleanSupplier cancelled;
  private final Map<Namespace, Map<String, SourcePosition>> declared =
      new EnumMap<>(Namespace.class);
  private final List<Runnable> deferred = new ArrayList<>();

  /// The growth rules so far, which a later one must not contradict.
  public final List<AutoExtendRuleScope> growth = new ArrayList<>();

  /// The names of the channels that are Alertmanagers, which take no reports.
  public final Set<String> alertmanagers = new HashSet<>();

  /// The kinds of names that can be referred to.
  public enum Namespace {
    HOST("system"),
    POLICY("policy"),
    REPOSITORY("repository"),
    GROWTH("growth rule"),
    TRIM("trim rule"),
    CHANNEL("channel"),
    REPORT("report");

    private final String label;

    Namespace(String label) {
      this.label = label;
    }
  }

  /// Thrown to stop parsing early.
  public static final class ParseAbortedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    ParseAbortedException(String reason) {
      super(reason);
    }
  }

  public ConfigParseContext(List<ConfigError> errors, BooleanSupplier cancelled) {
    this.errors = errors;
    this.cancelled = cancelled;
  }

  /// Called wherever the work grows faster than the input.
  ///
  /// @throws ParseAbortedException if there are too many errors, or parsing was cancelled
  void checkpoint() {
    if (errors.size() >= MAX_ERRORS) {
      throw new ParseAbortedException("has too many errors to list; fix these and check again");
    }
    if (cancelled.getAsBoolean()) {
      throw new ParseAbortedException("validation was cancelled");
    }
  }

  public void addError(SourcePosition position, String path, String message) {
    checkpoint();
    errors.add(position.error(path, message));
  }

  int errorCount() {
    return errors.size();
  }

  /// Declares `name`, which must be unique within its kind.
  void declare(Namespace namespace, String name, SourcePosition position, String path) {
    var first =
        declared
            .computeIfAbsent(namespace, any -> new LinkedHashMap<>())
            .putIfAbsent(name, position);
    if (first != null) {
      addError(
          position,
          path,
          "%s '%s' is already defined at %s; choose another name"
              .formatted(namespace.label, ConfigErrorText.sanitize(name), first));
    }
  }

  /// The names of a kind that have been declared so far.
  public Set<String> declared(Namespace namespace) {
    return declared.getOrDefault(namespace, Map.of()).keySet();
  }

  /// Checks at the end that `text` matches at least one declared name.
  void addReference(
      Namespace namespace,
      String text,
      Predicate<String> matches,
      SourcePosition position,
      String path) {
    defer(() -> {
      var known = declared(namespace);
      if (known.stream().noneMatch(matches)) {
        addError(
            position,
            path,
            "unknown %s '%s'%s"
                .formatted(
                    namespace.label,
                    ConfigErrorText.sanitize(text),
                    ConfigErrorText.suggestion(text, known)));
      }
    });
  }

  /// Adds a check that needs the whole configuration.
  public void defer(Runnable check) {
    deferred.add(check);
  }

  /// Runs the deferred checks.
  public void runDeferredChecks() {
    checkpoint();
    for (var check : deferred) {
      checkpoint();
      check.run();
    }
  }
}
