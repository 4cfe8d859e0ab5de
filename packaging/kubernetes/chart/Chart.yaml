apiVersion: v2
name: lumeo-csi
description: The CSI driver for Lumeo pools, LVM, Ceph RBD and LumeoFS
version: 0.4.0
kubeVersion: ">= 1.29.0-0"
