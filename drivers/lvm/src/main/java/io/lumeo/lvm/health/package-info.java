/// Health checks of a host's devices, groups, pools and volumes.
package io.lumeo.lvm.health;
