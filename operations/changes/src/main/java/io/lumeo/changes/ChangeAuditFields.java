package io.lumeo.changes;

import io.lumeo.audit.AuditEntry;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.storage.property.PropertyValues;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The audit log fields of a manual change: the target's previous state and the requested values.
/// Both are known before the change, so recording needs no second inventory.
///
/// @param seen the inventory that the plan is based on, if known
record ChangeAuditFields(Change change, Optional<Inventory> seen) {
  private static final int MAX_VALUE_LENGTH = 500;

  /// Adds them to an outcome line, whose first target is what was changed or copied.
  AuditEntry addedTo(AuditEntry line, PlanOutcome outcome) {
    var targets =
        Stream.concat(line.targets().stream(), outcome.volumes().stream()).distinct().toList();
    var wider = line.withTargets(targets, line.decision());
    var before = text(seen.map(it -> target(targets.getFirst(), it)).orElse(Map.of()));
    before.putAll(line.before());
    var after = text(JsonRecordMapper.fields((Record) change));
    after.remove(JsonRecordMapper.TYPE);
    after.putAll(line.after());
    return wider.withChanges(before, after);
  }

  private static Map<String, @Nullable Object> target(String uuid, Inventory seen) {
    var fields = new HashMap<String, @Nullable Object>();
    seen.volume(uuid)
        .ifPresent(volume -> {
          fields.put("name", VolumeTags.trashedNameIn(volume.tags()).orElse(volume.name()));
          seen.originNameOf(volume).ifPresent(name -> fields.put(AuditEntry.ORIGIN_NAME, name));
          fields.put("sizeBytes", volume.sizeBytes());
          fields.put(
              "tags", volume.tags().stream().filter(tag -> !PropertyTags.isProperty(tag)).toList());
          fields.put("origin", volume.origin());
          fields.put("properties", values(volume.properties()));
        });
    seen.pool(uuid)
        .ifPresent(pool -> {
          fields.put("name", seen.nameOf(pool));
          fields.put("sizeBytes", pool.data().sizeBytes());
          fields.put("properties", values(pool.properties()));
        });
    return fields;
  }

  private static @Nullable Map<String, Object> values(PropertyValues properties) {
    return properties.isEmpty() ? null : properties.toJson();
  }

  private static SortedMap<String, String> text(Map<String, @Nullable Object> fields) {
    var texts = new TreeMap<String, String>();
    fields.forEach((name, value) -> {
      if (value != null) {
        var text = value instanceof String plain ? plain : Json.writeString(value);
        texts.put(
            name,
            text.length() <= MAX_VALUE_LENGTH ? text : text.substring(0, MAX_VALUE_LENGTH) + "…");
      }
    });
    return texts;
  }
}
