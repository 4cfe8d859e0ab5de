package io.lumeo.cluster.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Geometry;
import org.junit.jupiter.api.Test;

class PieceTest {
  private static final Geometry GEOMETRY = new Geometry(10, 10);

  @Test
  void aRangeIsSplitAtExtentBoundaries() {
    assertThat(Piece.cut(GEOMETRY, 95, 20, 4))
        .containsExactly(new Piece(0, 95, 5, 0), new Piece(1, 0, 15, 5));
  }

  @Test
  void aLongRangeIsSplitAtBlockBoundaries() {
    assertThat(Piece.cut(GEOMETRY, 5, 30, 2))
        .containsExactly(new Piece(0, 5, 15, 0), new Piece(0, 20, 15, 15));
  }
}
