package io.lumeo.rest.operations;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.storage.property.PropertySchemas.VolumePropertyValues;
import io.lumeo.storage.property.PropertyValues;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A request to create an empty volume of `sizeBytes`, or a clone of `origin`.
///
/// @param pool a thin pool, or a volume group for a thick volume; optional if the system has only
///   one. A clone uses its origin's pool
/// @param origin a thin snapshot or volume, or null
/// @param keyFile the host path of the encryption key, in a pool with `host-encryption`; or null
/// @param encrypted whether clients encrypt the volume, with the key of its first mount
/// @param externalOrigin a host file or device that backs unwritten blocks, or null; administrators
///   only
public record VolumeCreateRequest(
    String name,
    @Nullable String pool,
    @Nullable Long sizeBytes,
    List<String> tags,
    @Nullable String origin,
    @Nullable String keyFile,
    @Nullable Boolean encrypted,
    @Nullable String externalOrigin,
    @JsonSchema(VolumePropertyValues.class) @JsonSetter(nulls = Nulls.AS_EMPTY)
        PropertyValues properties) {
  public VolumeCreateRequest {
    if ((sizeBytes == null) == (origin == null)) {
      throw new IllegalArgumentException(
          "specify either 'sizeBytes' (for an empty volume) or 'origin' (for a clone)");
    }
    if (origin != null && encrypted != null) {
      throw new IllegalArgumentException("omit 'encrypted': a clone is encrypted if its origin is");
    }
    if (origin != null && (pool != null || keyFile != null || externalOrigin != null)) {
      throw new IllegalArgumentException(
          "omit 'pool', 'keyFile' and 'externalOrigin': a clone inherits them from its origin");
    }
  }
}
