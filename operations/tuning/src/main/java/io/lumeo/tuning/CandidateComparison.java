package io.lumeo.tuning;

import io.lumeo.forecasts.MedianInterval;
import io.lumeo.forecasts.TuningResult;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/// Chooses the most preferred of the candidates that are nearly as fast as the fastest, and decides
/// whether the rounds support that choice. They do if it stays the same wherever each candidate's
/// rate lies within its confidence interval.
///
/// @param candidates at least one, the most preferred first
/// @param nearBestRatio the share of the best rate that is nearly as fast, from 0 to 1
record CandidateComparison(List<Candidate> candidates, double nearBestRatio) {
  /// A setting with its median rate.
  record Candidate(String name, double rate, Optional<MedianInterval> interval) {
    static Candidate of(String name, TuningResult result) {
      return new Candidate(name, result.iops(), result.iopsInterval());
    }

    private double low() {
      return interval.orElseThrow().low();
    }

    private double high() {
      return interval.orElseThrow().high();
    }
  }

  Candidate fastest() {
    return candidates.stream().max(Comparator.comparingDouble(Candidate::rate)).orElseThrow();
  }

  /// Returns a recommendation if the rounds support one.
  ///
  /// @param figures sentences with the measurements
  /// @param reasons further sentences about a recommended candidate
  TuningVerdict verdict(
      String use, List<String> figures, Function<Candidate, List<String>> reasons) {
    double threshold = nearBestRatio * fastest().rate();
    var choice =
        candidates.stream().filter(one -> one.rate() >= threshold).findFirst().orElseThrow();
    var doubt = doubt(choice);
    return doubt.isPresent()
        ? new InconclusiveComparison(use, Stream.concat(figures.stream(), doubt.stream()).toList())
        : new TuningRecommendation(
            use,
            choice.name(),
            Stream.concat(figures.stream(), reasons.apply(choice).stream()).toList());
  }

  private Optional<String> doubt(Candidate choice) {
    if (candidates.stream().anyMatch(one -> one.interval().isEmpty())) {
      return Optional.of(
          "too few rounds to tell a difference from noise; run at least %d"
              .formatted(MedianInterval.MIN_ROUNDS));
    }
    boolean alwaysQualifies = choice.low() >= nearBestRatio * bestOther(choice, Candidate::high);
    boolean noPreferredQualifies =
        candidates.subList(0, candidates.indexOf(choice)).stream()
            .allMatch(one -> one.high() < nearBestRatio * bestOther(one, Candidate::low));
    return alwaysQualifies && noPreferredQualifies
        ? Optional.empty()
        : Optional.of(
            "the rounds vary enough to change the choice; stop other load, or run more or longer rounds");
  }

  private double bestOther(Candidate except, ToDoubleFunction<Candidate> rate) {
    return candidates.stream().filter(one -> !one.equals(except)).mapToDouble(rate).max().orElse(0);
  }
}
