package io.lumeo.storage.property;

import io.lumeo.block.IoLimits;
import io.lumeo.common.json.JsonFields;
import io.lumeo.problem.SerializationProxy;
import io.lumeo.storage.Pool;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.SetProperties;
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
