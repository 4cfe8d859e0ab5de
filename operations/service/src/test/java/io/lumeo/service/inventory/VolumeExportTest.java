package io.lumeo.service.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests each address format that a driver can return.
class VolumeExportTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          /dev/vg/home                            | <source dev='/dev/vg/home'/>
          nbd+unix:///a%2Bb?socket=/my%20pool/nbd | name='reconnect/a+b'> <host transport='unix' socket='/my pool/nbd'/>
          nbd://192.0.2.1:10809/db                | name='reconnect/db'> <host name='192.0.2.1' port='10809'/>
          nbd://[2001:db8::1]:10809/db            | <host name='2001:db8::1' port='10809'/>
          iscsi://rack.example/target/0           | protocol='iscsi' name='target/0'> <host name='rack.example'/>
          rbd:rbd/db                              | <source protocol='rbd' name='rbd/db'> </source>
          rbd:rbd/tenant/a b\\:<c                 | name='rbd/tenant/a b:&lt;c'>
          rbd:rbd/db:keyring=/etc/key             | <auth username='admin'>
          """)
  void libvirtXmlContainsTheAddress(String address, String source) {
    assertThat(VolumeExport.create(address, false, null).libvirt().replaceAll("\\s+", " "))
        .contains(source);
  }

  @Test
  void aSnapshotOfAnImageIsReadAsTheConfiguredUser() {
    var address = "rbd:rbd/a,b@monday:conf=/etc/big.conf:id=lumeo:keyring=/etc/key";
    var export = VolumeExport.create(address, true, null);
    assertThat(export.qemu())
        .isEqualTo(
            "file=rbd:rbd/a,,b@monday:conf=/etc/big.conf:id=lumeo:keyring=/etc/key,format=raw,if=virtio,readonly=on");
    assertThat(export.libvirt())
        .isEqualTo(
            """
            <disk type='network' device='disk'>
              <driver name='qemu' type='raw' discard='unmap'/>
              <source protocol='rbd' name='rbd/a,b'>
                <snapshot name='monday'/>
                <config file='/etc/big.conf'/>
                <auth username='lumeo'>
                  <secret type='ceph' usage='client.lumeo secret'/>
                </auth>
              </source>
              <target dev='vdb' bus='virtio'/>
              <readonly/>
            </disk>\
            """);
  }
}
