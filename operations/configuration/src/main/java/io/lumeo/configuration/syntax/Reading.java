package io.lumeo.configuration.syntax;

import io.lumeo.configuration.settings.GrowthClaim;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/// The context of parsing a configuration: collects errors, names and references. References are
/// resolved at the end, since they may precede their declarations.
public final class Reading {
  /// Needed because conflicting rules produce one error per pair.
  static final int MAX_MISTAKES = 1000;

  private final List<Mistake> mistakes;
  private final BooleanSupplier cancelled;
  private final Map<Names, Map<String, Place>> declared = new EnumMap<>(Names.class);
  private final List<Runnable> deferred = new ArrayList<>();

  /// The growth rules so far, which a later one must not contradict.
  public final List<GrowthClaim> growth = new ArrayList<>();

  /// The names of the channels that are Alertmanagers, which take no reports.
  public final Set<String> alertmanagers = new HashSet<>();

  /// The kinds of names that can be referred to.
  public enum Names {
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

  /// Thrown to stop parsing early.
  public static final class Abandoned extends RuntimeException {
    private static final long serialVersionUID = 1;

    Abandoned(String why) {
      super(why);
    }
  }

  public Reading(List<Mistake> mistakes, BooleanSupplier cancelled) {
    this.mistakes = mistakes;
    this.cancelled = cancelled;
  }

  /// Called wherever the work grows faster than the input.
  ///
  /// @throws Abandoned if there are too many errors, or parsing was cancelled
  void checkpoint() {
    if (mistakes.size() >= MAX_MISTAKES) {
      throw new Abandoned("has too many errors to list; fix these and check again");
    }
    if (cancelled.getAsBoolean()) {
      throw new Abandoned("validation was cancelled");
    }
  }

  public void mistake(Place place, String path, String message) {
    checkpoint();
    mistakes.add(place.mistake(path, message));
  }

  int mistakeCount() {
    return mistakes.size();
  }

  /// Declares `name`, which must be unique within its kind.
  void declare(Names names, String name, Place place, String path) {
    var first =
        declared.computeIfAbsent(names, any -> new LinkedHashMap<>()).putIfAbsent(name, place);
    if (first != null) {
      mistake(
          place,
          path,
          "%s '%s' is already defined at %s; choose another name"
              .formatted(names.word, Words.shown(name), first));
    }
  }

  /// The names of a kind that have been declared so far.
  public Set<String> declared(Names names) {
    return declared.getOrDefault(names, Map.of()).keySet();
  }

  /// Checks at the end that `text` matches at least one declared name.
  void refer(Names names, String text, Predicate<String> matches, Place place, String path) {
    defer(() -> {
      var known = declared(names);
      if (known.stream().noneMatch(matches)) {
        mistake(
            place,
            path,
            "unknown %s '%s'%s"
                .formatted(names.word, Words.shown(text), Words.suggestion(text, known)));
      }
    });
  }

  /// Adds a check that needs the whole configuration.
  public void defer(Runnable check) {
    deferred.add(check);
  }

  /// Runs the deferred checks.
  public void end() {
    checkpoint();
    for (var check : deferred) {
      checkpoint();
      check.run();
    }
  }
}
