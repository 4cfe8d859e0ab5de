# Packs the tree that packaging/dist has prepared, which also defines the macros lumeo_*. The scriptlets are the Debian
# package's, called with the arguments that dpkg would give them.

# The AOT cache is valid only for unchanged JARs and an unchanged runtime.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none

Name: lumeo
Version: %{lumeo_version}
Release: 1
Summary: Thin volumes, snapshots and storage management
License: Apache-2.0
# The libraries of the Java runtime are private, and those that it loads only for a desktop are not needed.
AutoReqProv: no
Requires: bash, coreutils, findutils, grep, util-linux
Requires: libc.so.6(GLIBC_2.28)(64bit), libgcc_s.so.1()(64bit), libstdc++.so.6()(64bit), libz.so.1()(64bit)
Requires(pre): /usr/sbin/useradd
Recommends: lvm2, e2fsprogs, device-mapper-persistent-data, fuse3, qemu-img, nbdfuse, cryptsetup

%description
Lumeo gives a machine thin-provisioned, snapshotting volumes in the format of
the kernel's device mapper and serves them over NBD. It also manages existing
LVM hosts and Ceph pools, with scheduled snapshots, automatic extension,
forecasts, alerts, reports and a web console.

%install
cp -al "%{lumeo_root}/." "%{buildroot}"

%pre
getent passwd lumeo >/dev/null ||
  useradd --system --user-group --no-create-home --home-dir /var/lib/lumeo --shell /sbin/nologin --comment Lumeo lumeo

# During %%post, the JARs of the previous release are still on the class path. The attributes in %%files do the work of a first installation.
%posttrans
set -- configure upgrade
%include %{lumeo_scripts}/postinst

%preun
if [ "$1" -eq 0 ]; then set -- remove; else set -- upgrade; fi
%include %{lumeo_scripts}/prerm

%postun
set -- remove
%include %{lumeo_scripts}/postrm

%files
%attr(2750,root,lumeo) %dir /etc/lumeo
%attr(2750,root,lumeo) %dir /etc/lumeo/conf.d
%attr(0640,root,lumeo) %config(noreplace) /etc/lumeo/lumeo.yaml
%config(noreplace) /etc/lumeo/logback.xml
%dir /etc/lumeofs
%config(noreplace) /etc/cron.d/*
%config(noreplace) /etc/logrotate.d/*
/usr/bin/*
/usr/sbin/*
/usr/lib/lumeo
/usr/lib/systemd/system/*
/usr/lib/systemd/system-generators/*
/usr/share/lumeo
/usr/share/doc/lumeo
/usr/share/man/*/*
/usr/share/bash-completion/completions/*
/usr/share/fish/vendor_completions.d/*
/usr/share/zsh/site-functions/*
