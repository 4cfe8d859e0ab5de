package io.lumeo.service.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.service.ServiceFixture;
import io.lumeo.service.SizeChange;
import org.junit.jupiter.api.Test;

class PoolServiceTest extends ServiceFixture {

  @Test
  void anEmptyPathMeansTheOnlyThinPool() throws Exception {
    new PoolService(context).extend(at(""), new SizeChange(1, 512 * MIB), null);
    assertThat(names("a").pool("vg/thin").data().sizeBytes()).isEqualTo(1536 * MIB);
  }
}
