package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RbdAddressTest {
  @Test
  void escapesQemuSeparators() {
    var options = new TreeMap<>(Map.of("id", "vm", "conf", "/etc/a@b.conf"));
    var address = new RbdAddress("rbd/tenant/a:b\\", "12:00", options);
    assertThat(address).hasToString("rbd:rbd/tenant/a\\:b\\\\@12\\:00:conf=/etc/a\\@b.conf:id=vm");
    assertThat(RbdAddress.parse(address.toString())).contains(address);
    assertThat(RbdAddress.parse("rbd:rbd/db"))
        .contains(new RbdAddress("rbd/db", null, new TreeMap<>()));
    assertThat(RbdAddress.parse("/dev/rbd0")).isEmpty();
  }
}
