"""What the tests in this directory share."""
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import BaseCase

ETCD = "--on", "sim:etcd"


class Case(BaseCase):
    def scenario(self, head, *steps):
        return self.write_scenario(head, *steps, name="own")
