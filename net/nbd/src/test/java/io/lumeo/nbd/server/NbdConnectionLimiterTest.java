package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.nbd.NbdLimits;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NbdConnectionLimiterTest {
  private final List<Integer> evicted = new ArrayList<>();
  private final NbdConnectionLimiter<Integer> limiter =
      new NbdConnectionLimiter<>(NbdLimits.DEFAULT.withConnections(3, 2), evicted::add);

  @Test
  void oldestHandshakingConnectionIsEvictedFirst() {
    admit(1, "192.0.2.1");
    limiter.markEstablished(1);
    admit(2, "192.0.2.2");
    admit(3, "192.0.2.3");
    assertThat(evicted).isEmpty();
    assertThat(admit(4, "192.0.2.4")).isTrue();
    assertThat(admit(5, "192.0.2.5")).isTrue();
    assertThat(evicted).containsExactly(2, 3);
  }

  @Test
  void anAddressAtItsLimitEvictsOnlyItsOwn() {
    admit(1, "192.0.2.1");
    for (int i = 2; i <= 5; i++) {
      assertThat(admit(i, "192.0.2.2")).isTrue();
    }
    assertThat(evicted).containsExactly(2, 3);
  }

  @Test
  void anotherUserOfASharedSocketCountsAsOneAddress() {
    for (int i = 1; i <= 2; i++) {
      limiter.admitUser(i, "mallory");
      limiter.markEstablished(i);
    }
    assertThat(limiter.admitUser(3, "mallory")).isFalse();
    assertThat(limiter.admitUser(4, "qemu")).isTrue();
  }

  @Test
  void oneIpv6NetworkCannotTakeAllSlots() {
    for (int i = 1; i <= 2; i++) {
      admit(i, "2001:db8::" + i);
      limiter.markEstablished(i);
    }
    assertThat(admit(3, "2001:db8::3")).isFalse();
    assertThat(admit(4, "2001:db8:0:1::1")).isTrue();
    limiter.remove(1);
    assertThat(admit(5, "2001:db8::3")).isTrue();
    assertThat(evicted).isEmpty();
  }

  @Test
  void unixSocketClientsMayTakeAllSlots() {
    for (int i = 1; i <= 4; i++) {
      assertThat(limiter.admit(i, UnixDomainSocketAddress.of(""))).isEqualTo(i <= 3);
      limiter.markEstablished(i);
    }
  }

  @Test
  void evictedConnectionsThatDoNotEndDoNotPileUp() {
    for (int i = 1; i <= 6; i++) {
      assertThat(admit(i, "192.0.2." + i)).isTrue();
    }
    assertThat(admit(7, "192.0.2.7")).isFalse();
    limiter.remove(1);
    assertThat(admit(8, "192.0.2.8")).isTrue();
  }

  private boolean admit(int connection, String address) {
    return limiter.admit(
        connection, new InetSocketAddress(InetAddress.ofLiteral(address), 40_000 + connection));
  }

  @Test
  void floodAtTheTotalLimitEvictsTheBusiestAddress() {
    admit(1, "192.0.2.1");
    admit(2, "192.0.2.2");
    admit(3, "192.0.2.2");
    assertThat(admit(4, "192.0.2.3")).isTrue();
    assertThat(evicted).containsExactly(2);
  }

  @Test
  void granteeWithManyAddressesGetsTheShareOfOne() {
    for (int i = 1; i <= 3; i++) {
      admit(i, "192.0.2." + i);
      assertThat(limiter.admitGrantee(i, "web1")).isEqualTo(i <= 2);
    }
    limiter.remove(3);
    limiter.remove(2);
    assertThat(limiter.admitGrantee(4, "web1")).isTrue();
  }
}
