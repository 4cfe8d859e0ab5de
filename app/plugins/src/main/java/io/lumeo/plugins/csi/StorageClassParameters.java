package io.lumeo.plugins.csi;

import static io.lumeo.grpc.GrpcService.error;

import io.grpc.Status.Code;
import io.lumeo.block.StorageException;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The parameters of a Kubernetes storage class.
///
/// @param pool empty for the only thin pool
/// @param tags by which policies select the volumes
/// @param overcommit the limit of the volumes' total size, as a multiple of the pool's size
/// @param encrypted whether nodes encrypt the volumes, with the key in their stage secret
/// @param others all other parameters, which are properties of the volumes
record StorageClassParameters(
    String pool,
    List<String> tags,
    double overcommit,
    boolean encrypted,
    SortedMap<String, String> others,
    PropertyValues properties) {
  private static final String DEFAULT_OVERCOMMIT = "10";

  static StorageClassParameters parse(Map<String, String> parameters) throws StorageException {
    var rest = new TreeMap<>(parameters);
    rest.keySet().removeIf(key -> key.startsWith("csi.storage.k8s.io/"));
    var pool = Objects.requireNonNullElse(rest.remove("pool"), "");
    var tags = Objects.requireNonNullElse(rest.remove("tags"), "");
    var overcommit = Objects.requireNonNullElse(rest.remove("overcommit"), DEFAULT_OVERCOMMIT);
    if (!overcommit.matches("[0-9]{1,6}(\\.[0-9]+)?")) {
      throw error(
          Code.INVALID_ARGUMENT,
          "overcommit '%s' is not a ratio; write it as 1 or 2.5".formatted(overcommit));
    }
    var encrypted = Objects.requireNonNullElse(rest.remove("encrypted"), "false");
    if (!encrypted.matches("true|false")) {
      throw error(
          Code.INVALID_ARGUMENT,
          "encrypted '%s' is invalid; write true or false".formatted(encrypted));
    }
    return new StorageClassParameters(
        pool,
        Stream.of(tags.split(",")).map(String::strip).filter(tag -> !tag.isEmpty()).toList(),
        Double.parseDouble(overcommit),
        Boolean.parseBoolean(encrypted),
        rest,
        PropertyValues.parse(Property.Scope.VOLUME, rest));
  }

  /// The parts of a request's fingerprint. Volumes store it, so its form must not change.
  List<Object> fingerprintParts() {
    var options = new TreeMap<>(others);
    options.remove(PropertyTable.MAX_IOPS.name());
    options.remove(PropertyTable.MAX_BANDWIDTH.name());
    var limits =
        "IoLimitEdit[maxIops=%s, maxBytesPerSecond=%s]"
            .formatted(
                properties.find(PropertyTable.MAX_IOPS).orElse(null),
                properties.find(PropertyTable.MAX_BANDWIDTH).orElse(null));
    return List.of(pool, tags, options, encrypted, limits);
  }
}
