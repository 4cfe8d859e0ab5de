package io.lumeo.storage.plan;

import static io.lumeo.common.json.JsonRecordMapper.fromTreeOfAnyRelease;

import io.lumeo.block.IoLimits;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.Pool;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.plan.Change.SetProperties;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyFieldsV1;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.storage.property.VolumeSettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Converts the journal entries of versions 1 to 3, which releases up to 0.4.0 wrote. They differ
/// in the changes that set properties. Frozen.
final class PlanJournalV3 {
  private record Creation(
      @Nullable Long quotaBytes,
      @Nullable PropertyValues options,
      @Nullable Access access,
      @Nullable PropertyValues properties) {
    VolumeSettings settings() {
      var values = PropertyFieldsV1.ofVolume(quotaBytes, options, properties);
      return access == null
          ? VolumeSettings.of(values)
          : new VolumeSettings(
              valuesOf(access.ioLimits()).withoutDefaults().with(values), access.grants());
    }
  }

  private record Access(List<VolumeGrant> grants, IoLimits ioLimits) {}

  private record SetQuota(String volume, long quotaBytes) {}

  private record SetIoLimits(String volume, IoLimits limits) {}

  private record SetVolumeOptions(String volume, PropertyValues options) {}

  private record SetDiscards(String pool, String mode) {}

  private record SetErrorIfNoSpace(String pool, boolean enabled) {}

  private record SetAutoExtend(String pool, Pool.@Nullable AutoExtendRule rule) {}

  private record SetPoolOptions(String pool) {}

  private PlanJournalV3() {}

  /// Replaces the change in the tree of an entry with its current form.
  @SuppressWarnings("unchecked") // a JSON object is a mutable map with string keys
  static void upgrade(Map<?, ?> entry) throws InvalidJsonException {
    if (Json.at(entry, "draft", "plan") instanceof Map<?, ?> plan
        && plan.get("change") instanceof Map<?, ?> change) {
      try {
        ((Map<String, Object>) plan).put("change", convert(change));
      } catch (IllegalArgumentException malformed) {
        throw new InvalidJsonException(String.valueOf(malformed.getMessage()));
      }
    }
  }

  /// Returns a change, or its tree.
  static Object convert(Map<?, ?> change) throws InvalidJsonException {
    return switch (String.valueOf(change.get(JsonRecordMapper.TYPE))) {
      case "create-volume", "create-clone" -> {
        var fields = new LinkedHashMap<Object, @Nullable Object>(change);
        fields.keySet().removeAll(List.of("quotaBytes", "options", "access"));
        fields.putAll(
            JsonRecordMapper.fields(fromTreeOfAnyRelease(change, Creation.class).settings()));
        yield fields;
      }
      case "set-quota" -> {
        var set = fromTreeOfAnyRelease(change, SetQuota.class);
        yield SetProperties.of(set.volume(), PropertyTable.QUOTA, set.quotaBytes());
      }
      case "set-io-limits" -> {
        var set = fromTreeOfAnyRelease(change, SetIoLimits.class);
        yield SetProperties.ofVolume(set.volume(), valuesOf(set.limits()));
      }
      case "set-volume-options" -> {
        var set = fromTreeOfAnyRelease(change, SetVolumeOptions.class);
        yield SetProperties.ofVolume(set.volume(), set.options());
      }
      case "set-discards" -> {
        var set = fromTreeOfAnyRelease(change, SetDiscards.class);
        yield SetProperties.ofPool(
            set.pool(), PropertyValues.fromJson(Map.of(PropertyTable.DISCARD.name(), set.mode())));
      }
      case "set-error-if-no-space" -> {
        var set = fromTreeOfAnyRelease(change, SetErrorIfNoSpace.class);
        yield SetProperties.of(set.pool(), PropertyTable.ERROR_IF_NO_SPACE, set.enabled());
      }
      case "set-auto-extend" -> {
        var set = fromTreeOfAnyRelease(change, SetAutoExtend.class);
        yield SetProperties.of(set.pool(), PropertyTable.AUTO_EXTEND, AutoExtend.of(set.rule()));
      }
      case "set-pool-options" ->
          SetProperties.ofPool(
              fromTreeOfAnyRelease(change, SetPoolOptions.class).pool(),
              fromTreeOfAnyRelease(change, PropertyFieldsV1.PoolOptionFields.class).values());
      default -> change;
    };
  }

  private static PropertyValues valuesOf(IoLimits limits) {
    return PropertyValues.of(PropertyTable.MAX_IOPS, limits.maxIops())
        .with(PropertyTable.MAX_BANDWIDTH, limits.maxBytesPerSecond());
  }
}
