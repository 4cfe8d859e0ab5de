package io.lumeo.service.pool;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.PropertySchemas.PoolPropertyValues;
import io.lumeo.storage.property.PropertyValues;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A request to change a pool or volume group: one size, its devices, or any of its properties.
///
/// @param dataSizeBytes the new data size; it can only grow
/// @param metadataSizeBytes the new metadata size; it can only grow
/// @param devices blank block devices to add to a volume group
public record PoolUpdateRequest(
    @Nullable Long dataSizeBytes,
    @Nullable Long metadataSizeBytes,
    List<String> devices,
    @JsonSchema(PoolPropertyValues.class) @JsonSetter(nulls = Nulls.AS_EMPTY)
        PropertyValues properties) {
  public PoolUpdateRequest {
    if (Stream.of(
                dataSizeBytes == null,
                metadataSizeBytes == null,
                devices.isEmpty(),
                properties.isEmpty())
            .filter(none -> !none)
            .count()
        != 1) {
      throw new IllegalArgumentException(
          "specify exactly one of dataSizeBytes, metadataSizeBytes, devices or properties");
    }
  }

  /// The change that extends the pool with this UUID, in a request without properties.
  Change toExtension(String pool) {
    if (dataSizeBytes != null) {
      return new Change.ExtendPoolData(pool, dataSizeBytes);
    }
    return metadataSizeBytes != null
        ? new Change.ExtendPoolMetadata(pool, metadataSizeBytes)
        : new Change.AddDevices(pool, devices);
  }
}
