package io.lumeo.forecasts;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The forecast date on which a resource runs out of space.
///
/// @param uuid the uuid of the pool or volume
/// @param averted whether auto-extend prevents it; another forecast of the same pool then gives the
///   date when extension ends
public record ExhaustionForecast(
    String uuid,
    CapacityKind kind,
    double limitBytes,
    LimitCrossingEstimate when,
    ForecastConfidence confidence,
    boolean averted) {

  private static final Comparator<ExhaustionForecast> EARLIEST_FIRST =
      Comparator.comparing(ExhaustionForecast::likely).thenComparing(ExhaustionForecast::early);

  /// A resource that can fill up.
  ///
  /// @param used the forecast of its used bytes
  /// @param limitBytes its capacity
  /// @param extended whether it is expected to be extended in time
  public record Resource(
      String uuid, CapacityKind kind, ForecastResult used, double limitBytes, boolean extended) {

    /// A resource that is not extended automatically.
    public Resource(String uuid, CapacityKind kind, ForecastResult used, double limitBytes) {
      this(uuid, kind, used, limitBytes, false);
    }
  }

  /// All dates, most urgent first: by the likely date, then the early one; those beyond two years
  /// last.
  public static List<ExhaustionForecast> of(List<Resource> resources) {
    return resources.stream()
        .map(resource ->
            new ExhaustionForecast(
                resource.uuid(),
                resource.kind(),
                resource.limitBytes(),
                resource.used().reaches(resource.limitBytes()),
                resource.used().confidence(resource.limitBytes()),
                isAverted(resource, resources)))
        .sorted(EARLIEST_FIRST)
        .toList();
  }

  /// The earliest date that nothing averts.
  public static Optional<ExhaustionForecast> first(List<ExhaustionForecast> dates) {
    return dates.stream()
        .filter(date -> !date.averted() && date.when().isPredicted())
        .min(EARLIEST_FIRST);
  }

  private static boolean isAverted(Resource resource, List<Resource> all) {
    return resource.extended()
        || (resource.kind() == CapacityKind.DATA
            && all.stream()
                .anyMatch(other ->
                    other.kind() == CapacityKind.DATA_WITH_GROUP
                        && other.uuid().equals(resource.uuid())
                        && other.limitBytes() > resource.limitBytes()));
  }

  private Instant likely() {
    var likely = when.likely();
    return likely == null ? Instant.MAX : likely;
  }

  private Instant early() {
    var early = when.early();
    return early == null ? Instant.MAX : early;
  }
}
