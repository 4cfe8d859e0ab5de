package io.lumeo.ceph;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.ceph.report.CephJsonValue;
import org.junit.jupiter.api.Test;

class CephJsonValueTest {

  @Test
  void aNumberThatIsNotFiniteIsAbsentAndTextsStay() throws StorageException {
    var pool =
        CephJsonValue.parse(
            "ceph", "{\"score\": inf, \"ratio\":-nan, \"name\": \"a\\\": inf, $0\", \"size\": 3}");

    assertThat(pool.at("score").isPresent()).isFalse();
    assertThat(pool.at("ratio").isPresent()).isFalse();
    assertThat(pool.at("name").text()).isEqualTo("a\": inf, $0");
    assertThat(pool.at("size").asLong()).isEqualTo(3);
  }
}
