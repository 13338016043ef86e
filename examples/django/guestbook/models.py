from django.db import models


class Entry(models.Model):
    text = models.TextField()
    is_published = models.BooleanField(default=False, db_index=True)
