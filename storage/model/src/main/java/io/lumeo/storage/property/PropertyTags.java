package io.lumeo.storage.property;

import io.lumeo.block.StorageException.InvalidArgument;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// Stores properties in a volume's internal tags, such as `lumeo.max-iops=500`, so that they need
/// no field in a pool's catalog or in the cluster's protocol. A default is not stored.
public final class PropertyTags {
  private static final List<Tag<?>> TAGS =
      PropertyTable.all().stream().filter(Property::isStoredInTag).<Tag<?>>map(Tag::of).toList();

  private PropertyTags() {}

  /// Reads the values in these tags.
  public static PropertyValues decode(Collection<String> tags) {
    var values = PropertyValues.NONE;
    for (var tag : tags) {
      for (var known : TAGS) {
        values = tag.startsWith(known.prefix) ? known.addTo(values, tag) : values;
      }
    }
    return values;
  }

  /// Returns the tags with those of the values that are [stored there][Property#isStoredInTag].
  public static SortedSet<String> encode(Collection<String> tags, PropertyValues values) {
    var next = new TreeSet<>(tags);
    for (var known : TAGS) {
      if (values.has(known.property)) {
        next.removeIf(tag -> tag.startsWith(known.prefix));
        if (!values.isDefault(known.property)) {
          // A tag cannot contain a comma.
          next.add(known.prefix + values.toJson(known.property).toString().replace(',', '+'));
        }
      }
    }
    return next;
  }

  /// Whether a tag stores a property.
  public static boolean isProperty(String tag) {
    return TAGS.stream().anyMatch(known -> tag.startsWith(known.prefix));
  }

  private record Tag<T>(Property<T> property, String prefix) {
    static <T> Tag<T> of(Property<T> property) {
      return new Tag<>(property, "lumeo." + property.name() + "=");
    }

    PropertyValues addTo(PropertyValues values, String tag) {
      var text = tag.substring(prefix.length());
      try {
        return values.with(
            property,
            property.readUnchecked(text.matches("[0-9]{1,18}") ? Long.valueOf(text) : text));
      } catch (InvalidArgument _) {
        return values; // a malformed tag must not make its volume unusable
      }
    }
  }
}
