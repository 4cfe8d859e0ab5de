package io.lumeo.configuration.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.SeededTest;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GlobTest {
  @Test
  void onlyStarsAndQuestionMarksAreSpecial() {
    assertThat(new Glob("pg-*").matches("pg-main")).isTrue();
    assertThat(new Glob("pg-*").matches("pg-")).isTrue();
    assertThat(new Glob("p?").matches("pg")).isTrue();
    assertThat(new Glob("p?").matches("p")).isFalse();
    assertThat(new Glob("a.b").matches("axb")).isFalse();
    assertThat(new Glob("a+[x]\\E").matches("a+[x]\\E")).isTrue();
    assertThat(Glob.ANY.matches("a\nb")).isTrue();
    assertThat(Glob.ANY).hasToString("*");
  }

  /// Compares with regular expressions, which are too slow for a thousand volumes per poll.
  @SeededTest(seeds = 200)
  void aPatternMatchesWhatItsRegularExpressionDoes(Random random) {
    var pattern = pattern(random);
    var expression = pattern.text().replace("*", ".*").replace('?', '.');
    for (var name : List.of("", "a", "b", "ab", "ba", "aab", "abab", "bbaba")) {
      assertThat(pattern.matches(name))
          .as("%s and '%s'", pattern, name)
          .isEqualTo(name.matches(expression));
    }
  }

  @Test
  void aSelectorIsAllOfItsParts() {
    var selector =
        new VolumeSelector(
            new Glob("db*"), new Glob("vg0"), new Glob("pg-*"), List.of("production"));
    var pools = List.of("thin", "vg0");
    assertThat(selector.matches("db1", pools, "pg-main", Set.of("production", "x"))).isTrue();
    assertThat(selector.matches("web", pools, "pg-main", Set.of("production"))).isFalse();
    assertThat(selector.matches("db1", List.of("vg1"), "pg-main", Set.of("production"))).isFalse();
    assertThat(selector.matches("db1", pools, "home", Set.of("production"))).isFalse();
    assertThat(selector.matches("db1", pools, "pg-main", Set.of())).isFalse();
  }

  @Test
  void aPoolIsNamedWithItsGroupOrAlone() {
    assertThat(new Glob("vg0/thin").matchesPath("vg0/thin")).isTrue();
    assertThat(new Glob("vg0/thin").matchesPath("vg1/thin")).isFalse();
    assertThat(new Glob("thin").matchesPath("vg1/thin")).isTrue();
    assertThat(new Glob("images").matchesPath("images")).isTrue();
    assertThat(new Glob("vg*").matchesPath("vg0/thin")).as("a group is no pool in it").isFalse();
    assertThat(Glob.ANY.matchesPath("vg0/thin")).isTrue();

    var pools = List.of("thin", "vg0");
    assertThat(inPool("thin").matches("db1", pools, "data", Set.of())).isTrue();
    assertThat(inPool("vg0/thin").matches("db1", pools, "data", Set.of())).isTrue();
    assertThat(inPool("vg0/*").matches("db1", pools, "data", Set.of())).isTrue();
    assertThat(inPool("vg1/thin").matches("db1", pools, "data", Set.of())).isFalse();
    assertThat(inPool("vg0/*").matches("db1", List.of("vg0"), "data", Set.of()))
        .as("it draws from the group itself")
        .isFalse();
  }

  private static VolumeSelector inPool(String pool) {
    return new VolumeSelector(Glob.ANY, new Glob(pool), Glob.ANY, List.of());
  }

  @Test
  void twoWaysToNameAPoolMayMeanTheSame() {
    assertThat(new Glob("thin").overlapsPath(new Glob("vg0/thin"))).isTrue();
    assertThat(new Glob("vg0/thin").overlapsPath(new Glob("th*"))).isTrue();
    assertThat(new Glob("vg0/*").overlapsPath(Glob.ANY)).isTrue();
    assertThat(new Glob("vg0/*").overlapsPath(new Glob("images"))).isFalse();
    assertThat(new Glob("vg0").overlapsPath(new Glob("vg0/thin"))).isFalse();
    assertThat(new Glob("vg0/thin").overlapsPath(new Glob("vg1/thin"))).isFalse();
  }

  /// Compares with a brute-force search of all short names.
  @SeededTest(seeds = 200)
  void patternsOverlapWhenSomeNameMatchesBoth(Random random) {
    var one = pattern(random);
    var other = pattern(random);
    assertThat(one.overlaps(other))
        .as("%s and %s", one, other)
        .isEqualTo(someNameMatches(one, other, ""))
        .isEqualTo(other.overlaps(one));
  }

  private static Glob pattern(Random random) {
    var text = new StringBuilder();
    for (int i = 1 + random.nextInt(4); i > 0; i--) {
      text.append("ab*?".charAt(random.nextInt(4)));
    }
    return new Glob(text.toString());
  }

  /// Two patterns of at most four characters that overlap do so in a name of at most eight.
  private static boolean someNameMatches(Glob one, Glob other, String name) {
    if (one.matches(name) && other.matches(name)) {
      return true;
    }
    return name.length() < 8
        && (someNameMatches(one, other, name + "a") || someNameMatches(one, other, name + "b"));
  }
}
