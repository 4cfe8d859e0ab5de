package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.NoSuchElementException;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class SortedStringsTest {
  private static final List<String> WORDS = List.of("", "a", "a=", "a=1", "a=2", "ab", "b", "ü");

  @Test
  void itIsTheSetThatATreeIsWhateverTheOrderOfItsStrings() {
    var random = new SplittableRandom(1);
    for (int round = 0; round < 300; round++) {
      var given = random.ints(1 + round % 5, 0, WORDS.size()).mapToObj(WORDS::get).toList();
      var tree = new TreeSet<>(given);
      var set = SortedStrings.of(given.toArray(String[]::new));

      assertThat(set).containsExactlyElementsOf(tree).isEqualTo(tree).hasSameHashCodeAs(tree);
      assertThat(set.toArray()).isEqualTo(tree.toArray());
      assertThat(List.of(set.first(), set.last())).containsExactly(tree.first(), tree.last());
      assertThat(set.subSet("a", "b")).isEqualTo(tree.subSet("a", "b"));
      for (var word : WORDS) {
        assertThat(set.contains(word)).isEqualTo(tree.contains(word));
        assertThat(set.headSet(word)).isEqualTo(tree.headSet(word));
        assertThat(set.tailSet(word)).isEqualTo(tree.tailSet(word));
        assertThat(set.firstWith(word))
            .isEqualTo(tree.stream().filter(one -> one.startsWith(word)).findFirst().orElse(null));
      }
    }
  }

  @Test
  void nobodyChangesIt() {
    String[] given = {"a", "b"};
    var set = SortedStrings.of(given);
    given[0] = "c";
    set.toArray()[1] = "c";

    assertThatThrownBy(() -> set.add("c")).isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(() -> set.remove("a")).isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(set::clear).isInstanceOf(UnsupportedOperationException.class);
    assertThat(set).containsExactly("a", "b");
  }

  @Test
  void anEmptyOneHasNoFirst() {
    assertThat(SortedStrings.of().firstWith("")).isNull();
    assertThatThrownBy(SortedStrings.of()::first).isInstanceOf(NoSuchElementException.class);
  }
}
