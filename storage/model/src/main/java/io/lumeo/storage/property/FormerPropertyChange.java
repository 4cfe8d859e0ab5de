package io.lumeo.storage.property;

import io.lumeo.block.IoLimits;
import io.lumeo.common.json.JsonFields;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.SerializationProxy;
import io.lumeo.storage.Pool;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.SetProperties;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// The changes of release 0.3.0 that [SetProperties] has replaced. They are still read from REST
/// requests and from the journals of unfinished plans.
public sealed interface FormerPropertyChange extends SerializationProxy<Change> {
  /// The record with which the doctor's JSON has always described the change of a remedy.
  static Record describeRemedy(Change change) {
    var values = change.properties();
    if (values.has(PropertyTable.DISCARD)) {
      return new SetDiscards(change.subject(), values.format(PropertyTable.DISCARD));
    }
    return values.get(PropertyTable.AUTO_EXTEND) instanceof AutoExtend.ByPercent by
        ? new SetAutoExtend(change.subject(), by.toRule())
        : (Record) change;
  }

  /// The kind of a change in the API. Properties that had a change of their own keep its name.
  static String describeKind(Change change) {
    if (!(change instanceof SetProperties set)) {
      return change.kind();
    }
    return JsonRecordMapper.typeName(
            set.isOfPool() ? ofPool(set.properties()) : ofVolume(set.properties()))
        .orElseThrow();
  }

  private static Class<?> ofVolume(PropertyValues values) {
    if (hasOnly(values, List.of(PropertyTable.QUOTA))) {
      return SetQuota.class;
    }
    if (hasOnly(values, List.of(PropertyTable.MAX_IOPS, PropertyTable.MAX_BANDWIDTH))) {
      return SetIoLimits.class;
    }
    return hasOnly(values, PropertyForms.OPTIONS) ? SetVolumeOptions.class : SetProperties.class;
  }

  private static Class<?> ofPool(PropertyValues values) {
    if (hasOnly(values, List.of(PropertyTable.DISCARD))) {
      return SetDiscards.class;
    }
    if (hasOnly(values, List.of(PropertyTable.ERROR_IF_NO_SPACE))) {
      return SetErrorIfNoSpace.class;
    }
    if (!hasOnly(values, List.of(PropertyTable.AUTO_EXTEND))) {
      return SetPoolOptions.class;
    }
    return switch (values.get(PropertyTable.AUTO_EXTEND)) {
      case AutoExtend.ByPercent _, AutoExtend.Off _ -> SetAutoExtend.class;
      case AutoExtend.BySize _, AutoExtend.UpTo _ -> SetPoolOptions.class;
    };
  }

  private static boolean hasOnly(PropertyValues values, List<Property<?>> properties) {
    return properties.containsAll(values.properties());
  }

  record SetQuota(String volume, long quotaBytes) implements FormerPropertyChange {
    @Override
    public Change resolve() {
      return SetProperties.of(volume, PropertyTable.QUOTA, quotaBytes);
    }
  }

  record SetIoLimits(String volume, IoLimits limits) implements FormerPropertyChange {
    @Override
    public Change resolve() {
      return SetProperties.ofVolume(volume, PropertyForms.limits(limits));
    }
  }

  record SetVolumeOptions(String volume, SortedMap<String, String> options)
      implements FormerPropertyChange {
    @Override
    public Change resolve() {
      return SetProperties.ofVolume(volume, PropertyForms.read(Property.Scope.VOLUME, options));
    }
  }

  record SetDiscards(String pool, String mode) implements FormerPropertyChange {
    @Override
    public Change resolve() {
      return SetProperties.ofPool(
          pool, PropertyForms.read(Map.of(PropertyTable.DISCARD.name(), mode)));
    }
  }

  record SetErrorIfNoSpace(String pool, boolean enabled) implements FormerPropertyChange {
    @Override
    public Change resolve() {
      return SetProperties.of(pool, PropertyTable.ERROR_IF_NO_SPACE, enabled);
    }
  }

  record SetAutoExtend(String pool, Pool.@Nullable AutoExtendRule rule)
      implements FormerPropertyChange {
    @Override
    public Change resolve() {
      return SetProperties.of(pool, PropertyTable.AUTO_EXTEND, AutoExtend.of(rule));
    }
  }

  record SetPoolOptions(
      String pool, @JsonFields(PropertyForms.PoolUpdate.class) PropertyValues properties)
      implements FormerPropertyChange {
    @Override
    public Change resolve() {
      return SetProperties.ofPool(pool, properties);
    }
  }
}
