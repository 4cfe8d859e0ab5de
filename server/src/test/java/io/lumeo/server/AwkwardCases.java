package io.lumeo.server;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Records, switches and comparators at their edges. It tells all that they answer, and in which
/// order they ask.
public final class AwkwardCases implements Supplier<List<String>> {
  private final List<String> told = new ArrayList<>();

  record Empty() {}

  record Whole(boolean z, byte b, short s, char c, int i, long l) {}

  record Fractions(float f, double d) {}

  record Pair<A, B>(@Nullable A one, @Nullable B other) {}

  @SuppressWarnings("ArrayRecordComponent") // that is the awkward case
  record Letters(char[] letters) {}

  record Broken(int value) {
    @Override
    public int value() {
      throw new IllegalStateException("broken");
    }
  }

  enum Colour {
    RED,
    GREEN {
      @Override
      public String toString() {
        return "RED";
      }
    },
    BLUE
  }

  interface InAnInterface {
    static String classes(@Nullable Object selector) {
      return switch (selector) {
        case null -> "null";
        case String text when text.isEmpty() -> "empty";
        case String text when text.length() == 1 -> "short";
        case CharSequence _ -> "text";
        case int[] _, Object[] _ -> "array";
        case Pair<?, ?>(String _, Pair<?, ?>(Integer i, var _)) when i > 0 -> "nested";
        case Pair<?, ?>(var one, var _) when one == null -> "half";
        case Broken(int value) -> "whole " + value;
        default -> "other";
      };
    }
  }

  /// Tells when it is asked.
  private final class Witness {
    private final String name;

    Witness(String name) {
      this.name = name;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      told.add(name + " compared");
      return other instanceof Witness;
    }

    @Override
    public int hashCode() {
      told.add(name + " hashed");
      return name.hashCode();
    }

    @Override
    public String toString() {
      told.add(name + " printed");
      return name;
    }
  }

  @Override
  public List<String> get() {
    var letters = new char[] {'a'};
    tell(() -> new Letters(letters).equals(new Letters(letters)));
    tell(() -> new Letters(letters).equals(new Letters(letters.clone())));
    tell(() -> new Letters(letters).toString().contains("=[C@"));
    tell(() -> new Letters(letters).hashCode() == System.identityHashCode(letters));
    var twins = records();
    for (var one : records()) {
      tell(one::toString);
      tell(one::hashCode);
      for (var other : Arrays.asList(one, null, "")) {
        tell(() -> one.equals(other));
      }
      twins.forEach(other -> tell(() -> one.equals(other)));
      tell(() -> InAnInterface.classes(one));
    }
    switches();
    comparators();
    return told;
  }

  private List<Object> records() {
    record Local(String name) {}
    return List.of(
        new Empty(),
        new Local("a"),
        new Broken(1),
        new Whole(true, (byte) -1, (short) -2, '\uffff', -3, Long.MIN_VALUE),
        new Whole(false, (byte) -1, (short) -2, '\uffff', -3, Long.MIN_VALUE),
        new Whole(true, (byte) -1, (short) -2, '\uffff', -3, 0),
        new Fractions(Float.NaN, Double.NaN),
        new Fractions(Float.intBitsToFloat(0x7fc00001), Double.NaN),
        new Fractions(0f, 0.1),
        new Fractions(-0f, 0.1),
        new Fractions(0.1f, 0d),
        new Fractions(0.1f, -0d),
        new Pair<>(null, null),
        new Pair<>("a", new Pair<>(1, null)),
        new Pair<>("a", new Pair<>(0, null)),
        new Pair<>(new Witness("first"), new Witness("second")));
  }

  private void switches() {
    for (var each : Arrays.asList(null, "", "a", "ab", new int[0], new String[0], new long[0])) {
      tell(() -> InAnInterface.classes(each));
    }
    for (var each : Arrays.asList(null, "", "a", "b")) {
      tell(() -> strings(each));
    }
    for (var each : Arrays.asList(null, -1, 0, 7, 100_000)) {
      tell(() -> integers(each));
    }
    for (var each : List.of('a', 'b', '\uffff')) {
      tell(() -> characters(each));
    }
    for (var each : Arrays.asList(null, Colour.RED, Colour.GREEN, Colour.BLUE)) {
      tell(() -> constants(each));
    }
    tell(() -> Qualified.constants(TimeUnit.DAYS) + Qualified.constants(TimeUnit.HOURS));
  }

  private static String strings(@Nullable String selector) {
    return switch (selector) {
      case null -> "null";
      case String text when text.isEmpty() -> "empty";
      case "a" -> "the a";
      case String text -> text;
    };
  }

  @SuppressWarnings("NullAway") // without a case for it, null is refused
  private static String integers(@Nullable Integer selector) {
    return switch (selector) {
      case -1, 100_000 -> "listed";
      case Integer i when i > 0 -> "positive";
      case Integer _ -> "other";
    };
  }

  /// The switch runs while an object is allocated and not yet constructed.
  private static StringBuilder characters(Character selector) {
    return new StringBuilder(
        switch (selector) {
          case 'a', '\uffff' -> "listed";
          case Character _ -> "other";
        });
  }

  private static String constants(@Nullable Colour selector) {
    return switch (selector) {
      case null -> "null";
      case Colour colour when colour.ordinal() == 2 -> "last";
      case RED -> "red";
      case Colour _ -> "other";
    };
  }

  /// A label that is left to the JDK, beside a switch that is not.
  static final class Qualified {
    private Qualified() {}

    static String constants(Object selector) {
      return switch (selector) {
        case TimeUnit.DAYS -> "days";
        default ->
            switch (selector) {
              case TimeUnit unit -> unit.name();
              default -> "other";
            };
      };
    }
  }

  /// One that says which class has made it.
  public static Comparator<String> byLength() {
    return Comparator.comparingInt(String::length);
  }

  private void comparators() {
    var texts = Arrays.asList(null, "NaN", "0.0", "-0.0", "1.0", "-1.0", "1", "9e18", "-9e18");
    Comparator<String> byText = Comparator.comparing(text -> text);
    List<Comparator<String>> orders =
        List.of(
            byText,
            byLength().reversed().thenComparing(byText),
            Comparator.comparing(text -> text, Comparator.nullsLast(byText)),
            Comparator.comparingLong(text -> (long) Double.parseDouble(text)),
            Comparator.comparingDouble(Double::parseDouble),
            byLength().thenComparing(String::strip),
            byLength().thenComparing(String::strip, Comparator.reverseOrder()),
            byLength().thenComparingInt(String::hashCode),
            byLength().thenComparingLong(text -> (long) Double.parseDouble(text)),
            byLength().thenComparingDouble(Double::parseDouble));
    for (var order : orders) {
      texts.forEach(a -> texts.forEach(b -> tell(() -> order.compare(a, b))));
    }
  }

  private void tell(Supplier<Object> question) {
    try {
      told.add(String.valueOf(question.get()));
    } catch (RuntimeException e) {
      told.add(e.getClass() + " from " + e.getCause());
    }
  }
}
