package io.lumeo.configuration.settings;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.policies.GrowthRule;
import java.util.List;

/// The objects that a growth rule targets, for conflict checks. Rules may overlap (the first wins),
/// but not with different modes.
///
/// @param key `pool`, `volume` or `store`
public record AutoExtendRuleScope(
    ConfigValues rule, String key, Glob host, Glob object, GrowthRule.Mode mode) {
  /// Compares the targets of a rule with those of the rules before it.
  static void check(ConfigValues rule) {
    var host = rule.find("host", Glob.class).orElse(Glob.ANY);
    var mode = rule.find("mode", GrowthRule.Mode.class).orElse(GrowthRule.Mode.MANAGED);
    for (var key : List.of("pool", "volume", "store")) {
      rule.find(key, Glob.class)
          .ifPresent(object -> new AutoExtendRuleScope(rule, key, host, object, mode).register());
    }
  }

  private void register() {
    var claims = rule.context().growth;
    int before = claims.size();
    rule.context().defer(() -> claims.subList(0, before).forEach(this::compare));
    claims.add(this);
  }

  private void compare(AutoExtendRuleScope earlier) {
    if (!key.equals(earlier.key)
        || !host.overlaps(earlier.host)
        || !object.overlapsPath(earlier.object)) {
      return;
    }
    var earlierPosition = earlier.rule.position(key);
    if (mode != earlier.mode) {
      rule.addError(
          key,
          "%s %s has conflicting modes: %s here and %s at %s"
              .formatted(
                  key,
                  object,
                  JsonRecordMapper.enumName(mode),
                  JsonRecordMapper.enumName(earlier.mode),
                  earlierPosition));
    } else if (host.equals(earlier.host) && object.equals(earlier.object)) {
      rule.addError(
          key,
          "%s %s already has a rule at %s, so this rule would never apply"
              .formatted(key, object, earlierPosition));
    }
  }
}
