package io.lumeo.block;

import java.util.AbstractSet;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// An immutable sorted set of strings in one array, for the tags of volumes.
///
/// A pool has thousands of such sets, each of a few tags that were stored in order. A [TreeSet]
/// would sort them again, and take an object for each. Thread-safe.
@SuppressWarnings("JdkObsolete") // the model asks for no more than a SortedSet
public final class SortedStrings extends AbstractSet<String> implements SortedSet<String> {
  private final String[] strings;

  private SortedStrings(String[] strings) {
    this.strings = strings;
  }

  /// The set of these strings, which may be in any order and may repeat. The array is copied.
  public static SortedStrings of(String... strings) {
    for (int i = 1; i < strings.length; i++) {
      if (strings[i - 1].compareTo(strings[i]) >= 0) {
        return new SortedStrings(new TreeSet<>(Arrays.asList(strings)).toArray(new String[0]));
      }
    }
    return new SortedStrings(strings.clone());
  }

  /// The first that begins with the prefix, or null.
  public @Nullable String firstWith(String prefix) {
    int found = Arrays.binarySearch(strings, prefix);
    int place = found < 0 ? -found - 1 : found;
    return place < strings.length && strings[place].startsWith(prefix) ? strings[place] : null;
  }

  @Override
  public int size() {
    return strings.length;
  }

  @Override
  public boolean contains(@Nullable Object other) {
    return other instanceof String string && Arrays.binarySearch(strings, string) >= 0;
  }

  @Override
  public Iterator<String> iterator() {
    return Arrays.asList(strings).iterator(); // which removes nothing
  }

  @Override
  public Object[] toArray() {
    return Arrays.copyOf(strings, strings.length, Object[].class);
  }

  @Override
  public @Nullable Comparator<? super String> comparator() {
    return null;
  }

  @Override
  public String first() {
    return at(0);
  }

  @Override
  public String last() {
    return at(strings.length - 1);
  }

  private String at(int place) {
    if (strings.length == 0) {
      throw new NoSuchElementException("the set is empty");
    }
    return strings[place];
  }

  @Override
  public SortedSet<String> subSet(String from, String to) {
    return tree().subSet(from, to);
  }

  @Override
  public SortedSet<String> headSet(String to) {
    return tree().headSet(to);
  }

  @Override
  public SortedSet<String> tailSet(String from) {
    return tree().tailSet(from);
  }

  private SortedSet<String> tree() {
    return Collections.unmodifiableSortedSet(new TreeSet<>(this));
  }
}
