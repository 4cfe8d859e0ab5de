package io.lumeo.rest.operations;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.storage.property.PropertySchemas.VolumePropertyValues;
import io.lumeo.storage.property.PropertyValues;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A request to change the name, size, tags or properties of a volume or snapshot.
///
/// @param name a new name
/// @param sizeBytes a new size; for a classic snapshot, the size of its store
/// @param growFileSystem whether to grow the file system; by default, if one is detected
/// @param shrink must be true to reduce the size; data beyond it is lost
/// @param tags replaces all tags except Lumeo's reserved ones
public record VolumeUpdateRequest(
    @Nullable String name,
    @Nullable Long sizeBytes,
    @Nullable Boolean growFileSystem,
    @Nullable Boolean shrink,
    @Nullable List<String> tags,
    @JsonSchema(VolumePropertyValues.class) @JsonSetter(nulls = Nulls.AS_EMPTY)
        PropertyValues properties) {
  public VolumeUpdateRequest {
    if (Stream.of(name == null, sizeBytes == null, tags == null, properties.isEmpty())
            .filter(none -> !none)
            .count()
        != 1) {
      throw new IllegalArgumentException(
          "specify exactly one of name, sizeBytes, tags or properties");
    }
  }
}
