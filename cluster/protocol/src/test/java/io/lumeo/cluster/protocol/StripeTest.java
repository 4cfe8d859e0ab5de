package io.lumeo.cluster.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class StripeTest {
  private final Stripe stripe =
      new Stripe(2, 5, List.of(fragment(0), fragment(1), fragment(2)), null);

  @Test
  void aPartialLastRowHasHolesButFullParity() {
    assertThat(List.of(0, 1, 2)).map(stripe::blocksOf).containsExactly(3, 2, 3);
  }

  @Test
  void anExcludedFragmentKeepsItsPosition() {
    assertThat(stripe.withoutFragment(1).fragments())
        .map(slot -> slot.current().size())
        .containsExactly(1, 0, 1);
  }

  private static ExtentMapEntry fragment(int index) {
    return new ExtentMapEntry(
        index, index, 1, false, List.of(new ReplicaLocation("a", "a", "a", false)));
  }
}
