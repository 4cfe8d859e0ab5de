package io.lumeo.service.monitoring;

import io.lumeo.alerts.LabelMatcher;
import io.lumeo.alerts.Silence;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.AlertsConfigSection;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.syntax.ConfigErrorText;
import io.lumeo.problem.ProblemCode;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Selects alerts by patterns. Each field is a glob, or null for any.
public record SilenceScope(@Nullable String host, @Nullable String object, @Nullable String rule) {

  public boolean isEmpty() {
    return host == null && object == null && rule == null;
  }

  List<LabelMatcher> matchers() throws StorageException {
    if (isEmpty()) {
      throw new StorageException.InvalidArgument(
          "a silence requires at least one of --on, --object and --rule");
    }
    requireMatch("rule", rule, ProblemCode.alerts().stream().map(ProblemCode::id).toList());
    return AlertsConfigSection.silenceMatchers(glob(host), glob(object), glob(rule));
  }

  /// A misspelled host would silence nothing.
  void requireKnownHost(Configuration configuration) throws StorageException {
    requireMatch("system", host, configuration.hosts().stream().map(HostSettings::name).toList());
  }

  /// Whether a silence has exactly this scope, or names values within it, as the silence of one
  /// alert does.
  boolean selects(Silence silence) throws StorageException {
    var values = new HashMap<String, String>();
    silence.matchers().stream()
        .filter(one -> one.equal() && !one.expression())
        .forEach(one -> values.put(one.label(), one.value()));
    var own = matchers();
    return own.equals(silence.matchers())
        || own.stream().allMatch(one -> values.containsKey(one.label()) && one.matches(values));
  }

  private static void requireMatch(String kind, @Nullable String pattern, List<String> names)
      throws StorageException {
    if (pattern != null && names.stream().noneMatch(glob(pattern)::matches)) {
      throw new StorageException.InvalidArgument(
          "'%s' is not a known %s%s"
              .formatted(pattern, kind, ConfigErrorText.suggestion(pattern, names)));
    }
  }

  private static Glob glob(@Nullable String pattern) throws StorageException {
    if (pattern != null && !pattern.matches("[\\w.+*?/-]{1,257}")) {
      throw new StorageException.InvalidArgument(
          "invalid pattern '%s': expected a name, optionally with * and ?"
              .formatted(HumanFormat.sanitize(pattern)));
    }
    return pattern == null ? Glob.ANY : new Glob(pattern);
  }
}
