package io.lumeo.persistentdata;

/// The half-open key range `[begin, end)`.
public record KeyRange(long begin, long end) {
  public KeyRange {
    if (begin < 0 || begin > end) {
      throw new IllegalArgumentException("invalid key range [%d, %d)".formatted(begin, end));
    }
  }

  public boolean isEmpty() {
    return begin == end;
  }
}
