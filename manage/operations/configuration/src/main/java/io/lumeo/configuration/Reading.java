package io.lumeo.configuration;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/// The context of parsing a configuration: collects mistakes, names and references. References are
/// resolved at the end, since they may come before their names.
final class Reading {
  /// Rules that contradict each other make a mistake for each pair.
  static final int MAX_MISTAKES = 1000;

  private final List<Mistake> mistakes;
  private final BooleanSupplier cancelled;
  private final Map<Names, Map<String, Place>> given = new EnumMap<>(Names.class);
  private final List<Reference> references = new ArrayList<>();
  private final List<GrowthClaim> growth = new ArrayList<>();
  private final Map<String, String> withoutReports = new LinkedHashMap<>();
  private final List<Carrier> carriers = new ArrayList<>();
  private final List<Copies> copies = new ArrayList<>();

  /// The kinds of names that can be referred to.
  enum Names {
    HOST("host"),
    POLICY("policy"),
    GROWTH("growth rule"),
    TRIM("trim rule"),
    CHANNEL("channel"),
    REPORT("report");

    private final String word;

    Names(String word) {
      this.word = word;
    }
  }

  private record Reference(
      Names names, String text, Predicate<String> matches, Place place, String path) {}

  private record Copies(List<Selector> volumes, List<CopyClaim> claims) {}

  private record Carrier(String channel, Place place, String path) {}

  /// Ends a reading early; the message says why.
  static final class Abandoned extends RuntimeException {
    private static final long serialVersionUID = 1;

    Abandoned(String why) {
      super(why);
    }
  }

  Reading(List<Mistake> mistakes, BooleanSupplier cancelled) {
    this.mistakes = mistakes;
    this.cancelled = cancelled;
  }

  /// Called wherever the work grows faster than the text.
  ///
  /// @throws Abandoned if there is no point in going on
  void checkpoint() {
    if (mistakes.size() >= MAX_MISTAKES) {
      throw new Abandoned("has too many mistakes to list; mend these and check it again");
    }
    if (cancelled.getAsBoolean()) {
      throw new Abandoned("was not read to its end: the check was cancelled");
    }
  }

  void mistake(Place place, String path, String message) {
    checkpoint();
    mistakes.add(new Mistake(place.file(), place.line(), place.column(), path, message));
  }

  int mistakeCount() {
    return mistakes.size();
  }

  /// Declares `name`, which must be unique within its kind.
  void give(Names names, String name, Place place, String path) {
    var first = given.computeIfAbsent(names, any -> new LinkedHashMap<>()).putIfAbsent(name, place);
    if (first != null) {
      mistake(
          place,
          path,
          "there is already a %s '%s', at %s; give this one another name"
              .formatted(names.word, Words.shown(name), first));
    }
  }

  /// Notes that `text` must match at least one name that is given somewhere.
  void refer(Names names, String text, Predicate<String> matches, Place place, String path) {
    references.add(new Reference(names, text, matches, place, path));
  }

  void claim(GrowthClaim claim) {
    growth.add(claim);
  }

  /// Notes that a report is to go to `channel`.
  void carryReports(String channel, Place place, String path) {
    carriers.add(new Carrier(channel, place, path));
  }

  void cannotCarryReports(String channel, String why) {
    withoutReports.put(channel, why);
  }

  /// Notes that snapshots of `volumes` are to be elsewhere too.
  void copy(List<Selector> volumes, List<CopyClaim> claims) {
    copies.add(new Copies(volumes, claims));
  }

  /// Runs the checks that need the whole configuration.
  void end() {
    checkpoint();
    for (var reference : references) {
      checkpoint();
      var known = given.getOrDefault(reference.names(), Map.of()).keySet();
      if (known.stream().noneMatch(reference.matches())) {
        mistake(
            reference.place(),
            reference.path(),
            "there is no %s '%s'%s"
                .formatted(
                    reference.names().word,
                    Words.shown(reference.text()),
                    Words.suggestion(reference.text(), known)));
      }
    }
    for (var carrier : carriers) {
      var why = withoutReports.get(carrier.channel());
      if (why != null) {
        mistake(carrier.place(), carrier.path(), why);
      }
    }
    GrowthClaim.contradictions(growth, this);
    var hosts = given.getOrDefault(Names.HOST, Map.of()).keySet();
    for (var wanted : copies) {
      wanted.claims().forEach(claim -> claim.check(wanted.volumes(), hosts, this));
    }
  }
}
