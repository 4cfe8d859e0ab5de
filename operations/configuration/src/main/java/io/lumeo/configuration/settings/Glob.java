package io.lumeo.configuration.settings;

/// A glob pattern: `*` matches any characters, `?` one, and the rest is literal.
public record Glob(String text) {
  /// Matches every name.
  public static final Glob ANY = new Glob("*");

  public boolean matches(String name) {
    var at = 0;
    var read = 0;
    var star = -1;
    var retry = 0;
    while (read < name.length()) {
      if (at < text.length() && text.charAt(at) == '*') {
        star = at++;
        retry = read;
      } else if (at < text.length() && matchesChar(text.charAt(at), name.charAt(read))) {
        at++;
        read++;
      } else if (star >= 0) { // the last star takes one character more
        at = star + 1;
        read = ++retry;
      } else {
        return false;
      }
    }
    while (at < text.length() && text.charAt(at) == '*') {
      at++;
    }
    return at == text.length();
  }

  /// Matches a path such as `vg0/thin`, or the bare name of a Lumeo pool. A pattern without a slash
  /// matches the last part only.
  public boolean matchesPath(String path) {
    return matches(hasSlash() ? path : lastComponent(path));
  }

  boolean hasSlash() {
    return text.indexOf('/') >= 0;
  }

  private static String lastComponent(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private static boolean matchesChar(char pattern, char c) {
    return pattern == '?' || pattern == c;
  }

  /// Returns whether both patterns can [match][#matchesPath] the same pool. `images` and `vg0/*` do
  /// not overlap, although `vg0/images` could exist: the first is a Lumeo pool, the second selects
  /// LVM pools.
  boolean overlapsPath(Glob other) {
    if (hasSlash() == other.hasSlash()) {
      return overlaps(other);
    }
    return hasSlash() ? other.matchesPath(text) : matchesPath(other.text);
  }

  /// Whether there is a name that both match.
  boolean overlaps(Glob other) {
    // reachable[j]: some name matches this pattern so far and the first j characters of the other.
    var theirs = other.text;
    var reachable = new boolean[theirs.length() + 1];
    reachable[0] = true;
    passStars(reachable, theirs);
    for (int i = 0; i < text.length(); i++) {
      var c = text.charAt(i);
      var next = new boolean[theirs.length() + 1];
      for (int j = 0; j <= theirs.length(); j++) {
        if (!reachable[j]) {
          continue;
        }
        if (c == '*') {
          java.util.Arrays.fill(next, j, next.length, true);
        } else if (j < theirs.length() && theirs.charAt(j) == '*') {
          next[j] = true;
        } else if (j < theirs.length()
            && (c == '?' || theirs.charAt(j) == '?' || c == theirs.charAt(j))) {
          next[j + 1] = true;
        }
      }
      passStars(next, theirs);
      reachable = next;
    }
    return reachable[theirs.length()];
  }

  private static void passStars(boolean[] reachable, String theirs) {
    for (int j = 0; j < theirs.length(); j++) {
      reachable[j + 1] |= reachable[j] && theirs.charAt(j) == '*';
    }
  }

  @Override
  public String toString() {
    return text;
  }
}
