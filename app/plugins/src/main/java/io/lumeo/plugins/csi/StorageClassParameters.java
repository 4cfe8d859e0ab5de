package io.lumeo.plugins.csi;

import static io.lumeo.grpc.GrpcService.error;

import io.grpc.Status.Code;
import io.lumeo.block.StorageException;
import io.lumeo.plugins.IoLimitOptions;
import io.lumeo.service.volume.IoLimitEdit;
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
/// @param options all other parameters, which the pool must declare as volume options
record StorageClassParameters(
    String pool,
    List<String> tags,
    double overcommit,
    IoLimitEdit ioLimits,
    boolean encrypted,
    SortedMap<String, String> options) {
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
        IoLimitOptions.take(rest),
        Boolean.parseBoolean(encrypted),
        rest);
  }
}
