package io.lumeo.server;

import java.util.Comparator;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;

/// Stands in for the comparators of [Comparator#comparing] and its kin in the archive of lists. The
/// JDK's are serializable lambdas, which no AOT cache holds; these differ only in not being
/// serializable.
///
/// Not for use in sources: it is public because `PlainCalls` has other classes call it.
public final class PlainComparator<T> implements Comparator<T> {
  private final Comparator<T> order;

  private PlainComparator(Comparator<T> order) {
    this.order = order;
  }

  public static <T, U> Comparator<T> comparing(
      Function<? super T, ? extends U> key, Comparator<? super U> keys) {
    Objects.requireNonNull(key);
    Objects.requireNonNull(keys);
    return new PlainComparator<>((a, b) -> keys.compare(key.apply(a), key.apply(b)));
  }

  public static <T, U extends Comparable<? super U>> Comparator<T> comparing(
      Function<? super T, ? extends U> key) {
    return comparing(key, Comparator.<U>naturalOrder());
  }

  public static <T> Comparator<T> comparingInt(ToIntFunction<? super T> key) {
    return comparing(key::applyAsInt);
  }

  public static <T> Comparator<T> comparingLong(ToLongFunction<? super T> key) {
    return comparing(key::applyAsLong);
  }

  public static <T> Comparator<T> comparingDouble(ToDoubleFunction<? super T> key) {
    return comparing(key::applyAsDouble);
  }

  @Override
  public int compare(T a, T b) {
    return order.compare(a, b);
  }

  @Override
  public Comparator<T> thenComparing(Comparator<? super T> next) {
    Objects.requireNonNull(next);
    return new PlainComparator<>((a, b) -> {
      int first = compare(a, b);
      return first != 0 ? first : next.compare(a, b);
    });
  }

  @Override
  public <U extends Comparable<? super U>> Comparator<T> thenComparing(
      Function<? super T, ? extends U> key) {
    return thenComparing(comparing(key));
  }

  @Override
  public Comparator<T> thenComparingInt(ToIntFunction<? super T> key) {
    return thenComparing(comparingInt(key));
  }

  @Override
  public Comparator<T> thenComparingLong(ToLongFunction<? super T> key) {
    return thenComparing(comparingLong(key));
  }

  @Override
  public Comparator<T> thenComparingDouble(ToDoubleFunction<? super T> key) {
    return thenComparing(comparingDouble(key));
  }
}
