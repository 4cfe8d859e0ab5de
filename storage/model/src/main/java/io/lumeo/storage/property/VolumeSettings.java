package io.lumeo.storage.property;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.property.PropertySchemas.VolumePropertyValues;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;

/// The properties and grants that a new volume has from its first moment.
public record VolumeSettings(
    @JsonSchema(VolumePropertyValues.class) @JsonSetter(nulls = Nulls.AS_EMPTY)
        PropertyValues properties,
    List<VolumeGrant> grants) {
  /// The defaults, without grants.
  public static final VolumeSettings NONE = of(PropertyValues.NONE);

  /// Settings without grants.
  public static VolumeSettings of(PropertyValues properties) {
    return new VolumeSettings(properties, List.of());
  }

  /// Returns the tags to store for a volume with these settings and the given tags.
  public SortedSet<String> encode(Collection<String> tags) {
    var all = PropertyTags.encode(tags, properties);
    grants.forEach(grant -> all.add(grant.tag()));
    return all;
  }
}
