galaxy_info:
  description: Sets a Linux host up as a node of paas, with paas install
  min_ansible_version: "2.14"
dependencies: []
