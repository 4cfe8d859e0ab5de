package io.lumeo.rest.operations;

import io.lumeo.common.json.Records;
import io.lumeo.configuration.PolicyChange;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The body that adds or changes a policy. A change leaves what is not given as it is.
///
/// @param id of a new policy; its first volume if not given
/// @param system of the volumes whose address names none; not needed where there is only one
/// @param volumes addresses, uuids, or patterns such as `vg0/db-*`
/// @param schedule as cron has it, or `@hourly`, `@daily`, `@weekly`
/// @param keep keeps just so many of the latest snapshots
/// @param retention the counts to set, in place of `keep`
public record PolicyRequest(
    @Nullable String id,
    @Nullable String title,
    @Nullable String system,
    List<String> volumes,
    @Nullable String schedule,
    @Nullable String zone,
    @Nullable Integer keep,
    PolicyView.@Nullable RetentionView retention,
    @Nullable Boolean paused) {

  public PolicyRequest {
    if (keep != null && retention != null) {
      throw new IllegalArgumentException("give 'keep' or 'retention', not both");
    }
    if (keep != null && keep < 1) {
      throw new IllegalArgumentException("'keep' is at least 1");
    }
    if (Stream.of(id, title, schedule, zone)
        .anyMatch(text -> text != null && text.chars().anyMatch(Character::isISOControl))) {
      throw new IllegalArgumentException("a policy's texts cannot have control characters");
    }
  }

  PolicyChange change() {
    var counts = new LinkedHashMap<String, Integer>();
    if (retention != null) {
      Records.fields(retention)
          .forEach((key, value) -> {
            if (value instanceof Integer count) {
              counts.put(key, count);
            }
          });
    }
    return new PolicyChange(List.of(), schedule, zone, title, keep, counts, paused);
  }
}
